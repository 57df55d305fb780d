/** What an archiver needs from an ensemble, however it gets there. */
import type { SnapshotReceiver } from "../archive/base-writer.ts";
import type { Origin } from "../archive/origin.ts";
import type { TailHandlers } from "./tail.ts";

/** The server that lets an archiver follow. */
export interface Leader extends Origin {
  /** The identity that keeps out the servers of other ensembles; null if there is none. */
  readonly ensembleId: string | null;
  readonly epoch: number;
}

/** Receives what a leader sends. */
export interface TailReceiver extends Omit<TailHandlers, "send" | "found"> {
  snapshot(): SnapshotReceiver;
}

/** A connection on which a leader has answered. */
export interface OpenTail {
  readonly leader: Leader;
  /** The address of the server, for messages. */
  readonly server: string;
  /** Resolves to the reason when the connection has ended. */
  readonly ended: Promise<Error>;
  /** Asks for the transactions after `lastZxid`, or for a snapshot if it is null. Call it once. */
  follow(lastZxid: bigint | null, receiver: TailReceiver): void;
  /** Stops or resumes reading from the server. */
  setPaused(isPaused: boolean): void;
  close(reason: Error): void;
}

export interface EnsembleSource {
  /** Whether the server that `open` last asked encrypts its files. */
  readonly encryptsAtRest?: boolean;
  /** @throws BackupError `refused` when no server lets an archiver follow; ZkError. */
  open(): Promise<OpenTail>;
  /** Opens and closes a session, so that the leader sends a transaction with its time. */
  touch(): Promise<void>;
}
