/** Holds the votes of an accepted election connection until the id in its greeting is checked. */
import type { Socket } from "node:net";
import { FrameDecoder, NOTIFICATION_BYTES_MAX, decodeNotification } from "../../wire/index.ts";
import type { Notification } from "../../wire/index.ts";
import type { MemberProof } from "./member-proof.ts";

export interface HeldVotesOptions {
  readonly sid: bigint;
  readonly proof: MemberProof;
  /** Gets all bytes after the greeting. */
  readonly confirmed: (bytes: Buffer) => void;
  readonly refused: (first: Notification) => void;
  readonly invalid: (error: unknown) => void;
}

/** The token comes with the first vote. After so many ms, its server may be older, and silent. */
const SILENCE_MS = 50;
const FIRST_VOTE_MS_MAX = 5000;
const HELD_BYTES_MAX = 2 * NOTIFICATION_BYTES_MAX;

/** @param head the bytes that came with the greeting. */
export function holdVotes(socket: Socket, head: Buffer, options: HeldVotesOptions): void {
  const { sid, proof } = options;
  const decoder = new FrameDecoder(NOTIFICATION_BYTES_MAX);
  const chunks: Buffer[] = [];
  const votes: Notification[] = [];
  let heldBytes = 0;
  let isHeld = true;

  const clearTimers = (): void => timers.forEach(clearTimeout);
  const release = (): boolean => {
    if (!isHeld || socket.destroyed) return false;
    isHeld = false;
    clearTimers();
    socket.off("data", collect);
    return true;
  };
  const check = (first?: Notification): void => {
    if (!proof.appliesTo(sid)) return void socket.destroy();
    proof.check(socket, sid, first?.token, (refusal) => {
      if (refusal === undefined) {
        if (release()) options.confirmed(Buffer.concat(chunks));
      } else if (first !== undefined && isHeld) {
        proof.report(socket, sid, "election", refusal);
        if (release()) options.refused(first);
      }
    });
  };
  const collect = (chunk: Buffer): void => {
    chunks.push(chunk);
    heldBytes += chunk.length;
    if (heldBytes > HELD_BYTES_MAX) socket.destroy();
    if (votes.length > 0) return;
    try {
      decoder.push(chunk, (bytes, at, end) =>
        votes.push(decodeNotification(bytes.subarray(at, end))),
      );
    } catch (error) {
      options.invalid(error);
    }
    if (votes.length === 0) return;
    clearTimers();
    check(votes[0]);
  };

  const timers = [
    setTimeout(() => check(), SILENCE_MS),
    setTimeout(() => socket.destroy(), FIRST_VOTE_MS_MAX),
  ];
  socket.on("data", collect).once("close", clearTimers);
  if (head.length > 0) collect(head);
}
