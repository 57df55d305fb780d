/** Connects an archiver through the quorum port or the observer master port. */
import { randomInt } from "node:crypto";
import { createConnection, type Socket } from "node:net";
import { matchEnsemble, type Evidence, type FeedOffer } from "../../wire/index.ts";
import type { OpenTail } from "./ensemble-source.ts";
import type { Members } from "./find-members.ts";
import { TailLink } from "./tail-link.ts";

/** Makes connections to quorum ports, as the members do. */
export interface QuorumDialler {
  readonly hasTls: boolean;
  readonly logsIn: boolean;
  /** Calls `connected` when the socket may be used. A failure closes the socket with an error. */
  dial(host: string, port: number, connected: () => void): Socket;
}

export interface QuorumOptions {
  /**
   * Server id that the archiver connects with. A leader has one learner with an id, so no member
   * and no other archiver may have it.
   *
   * @default a random one for each connection
   */
  readonly sid?: bigint | undefined;
  /** The members' `observerMasterPort`, to follow a follower. */
  readonly observerPort?: number | undefined;
  /** @default plain TCP */
  readonly dialler?: QuorumDialler | undefined;
}

/** One round through the members. */
export interface QuorumRound {
  readonly members: Members;
  /** The id of the leader, if it is known. */
  readonly leader?: bigint;
  /** The server that reported the members. */
  readonly named: Evidence;
  /** False if that server or its leader has no ids to compare, like ZooKeeper. */
  readonly needsProof: boolean;
  readonly range: IdRange;
  /** How long each member may take to answer. */
  readonly timeoutMs: number;
}

/** Connection failures, by address. */
export type Failures = Map<string, Error>;

const plainDialler: QuorumDialler = {
  hasTls: false,
  logsIn: false,
  dial: (host, port, connected) => createConnection({ host, port, noDelay: true }, connected),
};

/** Returns why the quorum port would refuse this archiver; undefined if no reason is known. */
export function quorumProblem(
  offer: FeedOffer,
  members: Members,
  { sid, dialler = plainDialler }: QuorumOptions,
): string | undefined {
  const isMember = sid !== undefined && members.ids.has(sid);
  if (!offer.takesJoiners && !offer.isLedByZooKeeper && !isMember) {
    return "it accepts only members, and with reconfigEnabled=true, guests with quorum TLS or SASL";
  }
  if (offer.needsTls && !dialler.hasTls) {
    const guest = offer.isLedByZooKeeper ? "" : " and a name in ensemble.ssl.quorum.guests";
    return `the archiver needs --quorum-tls${guest}`;
  }
  if (offer.needsLogin && !dialler.logsIn) return "the archiver needs a login from --quorum-config";
  return undefined;
}

/** Returns the link to the first member that answers; undefined if all have failed. */
export async function followQuorumPort(
  { members, leader, named, needsProof, range, timeoutMs }: QuorumRound,
  { sid = freeId(range, members.ids), observerPort, dialler = plainDialler }: QuorumOptions,
  failures: Failures,
): Promise<OpenTail | undefined> {
  // Followers accept learners at the port for observers, and the leader does not.
  const mayAnswer = (id: bigint): boolean =>
    leader === undefined || (id === leader) === (observerPort === undefined);
  for (const { sid: id, host, quorumPort } of members.ports) {
    if (!mayAnswer(id)) continue;
    const port = observerPort ?? quorumPort;
    const link = new TailLink(sid, (connected) => dialler.dial(host, port, connected));
    try {
      const tail = await link.open(members.names, timeoutMs);
      const match = matchEnsemble(named, tail.leader);
      if (match === "same" || (match === "unproven" && !needsProof)) return tail;
      const reason = new Error(
        "it is not confirmed to be in the ensemble of the connection string",
      );
      tail.close(reason);
      throw reason;
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      failures.set(`${host}:${port}`, error);
    }
  }
  return undefined;
}

/**
 * An Ensemble leader accepts one learner per id, so its range is wide. A ZooKeeper leader accepts
 * duplicates, but keeps metrics for every id it has seen, so its range is narrow.
 */
const RANGES = {
  wide: { first: 1_000_000, count: 2_000_000_000 },
  narrow: { first: 1100, count: 64 },
} as const;

type IdRange = keyof typeof RANGES;

/** Returns a random id that is not among `taken`. */
function freeId(range: IdRange, taken: ReadonlySet<bigint>): bigint {
  const { first, count } = RANGES[range];
  const start = randomInt(count);
  for (let step = 0; step < count; step++) {
    const sid = BigInt(first + ((start + step) % count));
    if (!taken.has(sid)) return sid;
  }
  return freeId("wide", taken);
}
