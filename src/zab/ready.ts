/**
 * The contract between the replication core and its driver: what the core wants done, and what the
 * driver reports back. The core has no sockets, files or clocks; a driver (the real server, or the
 * simulator) carries out its lists. A driver's turn:
 *
 *     peer.tick(now); peer.receivePacket(...); ...      // inputs of this turn
 *     const ready = peer.ready();
 *     1. start `ready.disk` in order (later operations may gather behind a running one)
 *     2. apply `ready.deliver` to the state, in order, and answer each of `ready.syncs` when its
 *        `after` runs have been applied: neither earlier nor later
 *     3. carry out `ready.dials` and `ready.lookups`, then queue `ready.sends` in order, then
 *        `ready.closes`
 *     4. send `ready.notifications`
 *     5. handle `ready.events` in order
 *
 * The driver also calls:
 * - `peer.persisted(seq)` when the disk has made operations durable. They become durable in order,
 *   so `seq` stands for all up to it.
 * - `peer.linkProgress(link)` when the other end of a link has read bytes that waited for it, or
 *   when a snapshot that arrives on the link has made progress.
 * - `peer.linkOverfull(link, bytes)` when much waits for a link.
 * - `peer.checkpoint()` from time to time. It saves that record before any later `ready.disk`.
 *
 * The lists contain nothing that depends on an operation before the core knows that it is durable.
 * So the order of steps 1 to 4 affects speed, not safety.
 *
 * A role that ends leaves transactions that are logged but not decided. They are in `deliver` like
 * the others, but a later leader may cut them off, so no client may hear that they succeeded. If
 * `peer.isServing` is true after `ready()`, everything delivered is decided. If it is false,
 * nothing in that `deliver` may be acknowledged to clients.
 */
import { PacketType, runPacket } from "../wire/index.ts";
import type { LinkPacket, Notification, QuorumPacket, Run, VolumeRecord } from "../wire/index.ts";
import type { PasswordNews, SessionKeyState } from "../wire/index.ts";
import type { Membership } from "./membership.ts";

/** Id of one connection on the quorum port, for its lifetime. The driver chooses inbound ids. */
export type LinkId = number;

/** An operation to make durable. `seq` ascends by one. */
export type DiskOp =
  | { readonly seq: number; readonly kind: "append"; readonly run: Run }
  /**
   * Drop all transactions above `zxid` from the disk and from the state. Answer
   * with `replaced` and the zxid at which the disk really ends. A disk without a state that old
   * must stay as it is and report its end: what a server has acknowledged may not leave its disk
   * before there is a replacement.
   */
  | { readonly seq: number; readonly kind: "truncate"; readonly zxid: bigint }
  /**
   * Replace state and disk with the snapshot that arrives on `link`, in one step: after a crash the
   * disk has either its old contents or the snapshot. Answer with `replaced` and `zxid`. If the
   * link closes before the snapshot is whole, answer with the zxid at which the unchanged disk
   * ends; the state is then that of the disk.
   */
  | {
      readonly seq: number;
      readonly kind: "install-snapshot";
      readonly link: LinkId;
      /** Whether to set the old files aside, because the snapshot may lack their commits. */
      readonly isUnproven: boolean;
      readonly zxid: bigint;
    }
  /**
   * Set history and current epoch aside, and empty the state. Answer with `replaced` and -1. With a
   * `reason`, the history is not corrupt, but given up.
   */
  | { readonly seq: number; readonly kind: "discard"; readonly zxid: -1n; readonly reason?: string }
  | { readonly seq: number; readonly kind: "accepted-epoch"; readonly epoch: number }
  | { readonly seq: number; readonly kind: "current-epoch"; readonly epoch: number }
  | { readonly seq: number; readonly kind: "session-key"; readonly state: SessionKeyState }
  /** Save the volume metadata. */
  | { readonly seq: number; readonly kind: "volume"; readonly record: VolumeRecord }
  /**
   * Save the configuration that is in force: `PeerOptions.membership` must be this one at the next
   * start. A proposed configuration needs no operation of its own, because it is in the log.
   */
  | { readonly seq: number; readonly kind: "active-config"; readonly config: Membership };

/** An operation that replaces the state. */
export type Replacement = Extract<DiskOp, { kind: "truncate" | "install-snapshot" | "discard" }>;

/** A packet for one or more links. */
export interface Send {
  readonly links: readonly LinkId[];
  /** Goes through the `LinkDialect` of each link, like the packets that arrive. */
  readonly packet: LinkPacket;
  /**
   * If set, the driver follows the packet with the history, at the pace of the link. After SNAP,
   * that begins with a snapshot of its state, taken at or after the packet's zxid. Then come the
   * committed transactions after this zxid, as in a DIFF. At the end of the last `deliver`,
   * the driver calls `peer.learnerCaughtUp`. If it cannot send them all, it must close the link.
   */
  readonly streamAfter?: bigint | undefined;
}

/** A connection that a learner wants. */
export interface Dial {
  readonly link: LinkId;
  readonly sid: bigint;
  /** Which port to dial: the leader's quorum port, or a follower's observer port. */
  readonly to: "leader" | "observer-master";
}

/** A role or part that serves learners, and handles the events of their links. */
export interface LearnerHost {
  linkOpened(link: LinkId): void;
  linkOverfull(link: LinkId, queuedBytes: number, detail?: string): void;
  learnerCaughtUp(link: LinkId): void;
  logFound(link: LinkId, place: LogPlace | undefined): void;
}

/** The place where the driver's log continues for a learner. */
export interface LogPlace {
  /** The newest transaction in the log up to the zxid asked for. */
  readonly position: bigint;
  /** The transaction after `position`; undefined if there is none. */
  readonly next: bigint | undefined;
}

/** A peer's role in the ensemble. */
export type Role = "looking" | "following" | "leading" | "observing";

/**
 * Why a learner is reported:
 * - `joiner`, `stranger`: it is not in the membership. A joiner is served, because it may be added
 *   later; a stranger is not.
 * - `duplicate`: it has the id of another server that is healthy.
 * - `archiver`: a joiner that says that it is an archiver.
 * - `foreign`: it belongs to another ensemble, or to another branch.
 * - `fenced`: it was replaced by another server of its id.
 * - `absurd-epoch`: its accepted epoch is so high that the ensemble would run out of epochs.
 */
export type LearnerAnomaly =
  | "joiner"
  | "archiver"
  | "waiting"
  | "stranger"
  | "duplicate"
  | "foreign"
  | "fenced"
  | "absurd-epoch";

/** An event for the layer above, which handles sessions and requests. */
export type PeerEvent =
  /** The role changed or, if `serving`, is ready for clients. */
  | {
      readonly kind: "role";
      readonly role: Role;
      readonly serving: boolean;
      /** The epoch in force; meaningful only while serving. */
      readonly epoch: number;
      readonly leader: bigint | undefined;
      /**
       * Whether this server is looking because the leader has handed over. Every request that the
       * leader took is then answered; the others will never be carried out.
       */
      readonly isHandOver: boolean;
      /** Why the role before has ended, if this server is looking. */
      readonly reason?: string | undefined;
    }
  /**
   * On a learner: the leader is about to hand over. Answer with a packet of type HOLD and this
   * data, and send no more requests after it.
   */
  | { readonly kind: "hold"; readonly answer: Buffer | null }
  /** On a leader or learner: the leadership transfer has failed; requests may continue. */
  | { readonly kind: "release" }
  /**
   * A reconfiguration ends the role, which still serves. A learner waits until the driver calls
   * `stepDown(reason)`. A leader gives no reason, and ends when its learners have left.
   */
  | { readonly kind: "leaving"; readonly keepsLeader: boolean; readonly reason?: string }
  /** On a learner: the client of this session has moved to another server. */
  | { readonly kind: "session-moved"; readonly sessionId: bigint }
  /** On a leader or observer master: REQUEST or REVALIDATE from a learner. */
  | { readonly kind: "packet"; readonly link: LinkId; readonly packet: QuorumPacket }
  /** On a leader: what a learner has found out about the passwords of its clients. */
  | { readonly kind: "password-news"; readonly news: PasswordNews }
  /** On a learner: the leader's answer to a REVALIDATE. */
  | { readonly kind: "revalidated"; readonly packet: QuorumPacket }
  /** On a learner: the leader asks which sessions were active; answer with a PING. */
  | { readonly kind: "ping"; readonly zxid: bigint }
  /** On a leader or observer master: sessions that were active on a learner. */
  | { readonly kind: "touched"; readonly sid: bigint; readonly data: Buffer }
  /** On a leader or observer master: a learner has passed the checks, and is told the epoch. */
  | { readonly kind: "learner-admitted"; readonly link: LinkId; readonly sid: bigint }
  /** An unexpected learner has connected. Only joiners and archivers are admitted. */
  | {
      readonly kind: "odd-learner";
      readonly oddity: LearnerAnomaly;
      readonly sid: bigint;
      readonly link: LinkId;
    }
  /** A quorum had this digest of the tree after the transaction `zxid`. */
  | { readonly kind: "tree-agreed"; readonly zxid: bigint; readonly digest: bigint }
  /** A vote that no correct server sends; it was ignored. */
  | { readonly kind: "odd-vote"; readonly from: bigint }
  /** A server whose disk belongs to another ensemble looks for a leader; its vote was ignored. */
  | { readonly kind: "foreign-vote"; readonly from: bigint }
  /** On a leader or observer master: a learner goes into service that may have kept clients. */
  | { readonly kind: "client-holder-synced"; readonly link: LinkId; readonly sid: bigint }
  /** A learner's link is gone; `cause` is set if this server closed it. */
  | {
      readonly kind: "learner-lost";
      readonly link: LinkId;
      readonly sid: bigint;
      readonly cause: DropCause | undefined;
      readonly wasSynced: boolean;
    }
  /**
   * The known configurations have changed: `active` is in force, and `lastSeen`, if any, is
   * proposed and may come into force. The members of both are dialled from now on.
   */
  | {
      readonly kind: "config";
      readonly active: Membership;
      readonly lastSeen: Membership | undefined;
      /** A proposal that only other servers have. Its members may be dialled as well. */
      readonly heard: Membership | undefined;
    };

/**
 * Why a learner's link was closed: the learner reads too slowly, is silent, has connected again, or
 * breaks the protocol.
 */
export type DropCause = "overfull" | "silent" | "replaced" | "protocol";

/** The answer to a sync: the state has everything that was acknowledged to anybody before it. */
export interface SyncAnswer {
  /** How many runs of this `Ready`'s `deliver` come before the answer. */
  readonly after: number;
  /** The token that was passed to `sync`, or to `syncSent` on a learner; or a `DigestRequest`. */
  readonly token: unknown;
}

/** A lookup in the log. */
export interface Lookup {
  readonly link: LinkId;
  readonly zxid: bigint;
  readonly isAnySize: boolean;
  /** What the learner knows to be committed. A place before it is wanted at any size. */
  readonly committed?: bigint;
}

/** Everything that a driver has to do. The arrays belong to the driver once handed out. */
export interface Ready {
  readonly disk: DiskOp[];
  readonly deliver: Run[];
  /** Ascending by `after`. */
  readonly syncs: SyncAnswer[];
  readonly dials: Dial[];
  /**
   * Lookups in the log for learners whose newest transaction is `zxid`. The driver answers each
   * with `peer.logFound`, at any time later. With `isAnySize`, the answer does not depend on how
   * much the log has for the learner.
   */
  readonly lookups: Lookup[];
  readonly sends: Send[];
  readonly closes: LinkId[];
  readonly notifications: { readonly to: bigint; readonly notification: Notification }[];
  readonly events: PeerEvent[];
}

/** Collects a `Ready` while inputs are handled. */
export class Outbox {
  #ready: Ready = emptyReady();
  #seq = 0;
  #readyCount = 0;

  /** How many `Ready` were handed out. Inputs that see the same count share one `Ready`. */
  get readyCount(): number {
    return this.#readyCount;
  }

  nextSeq(): number {
    this.#seq += 1;
    return this.#seq;
  }

  get pending(): Ready {
    return this.#ready;
  }

  send(link: LinkId, type: PacketType, zxid: bigint, data: Buffer | null = null): void {
    this.broadcast([link], type, zxid, data);
  }

  /** Sends a packet on `links`, which must not be changed afterwards. */
  broadcast(
    links: readonly LinkId[],
    type: PacketType,
    zxid: bigint,
    data: Buffer | null = null,
  ): void {
    if (links.length === 0) return;
    this.#ready.sends.push({ links, packet: { type, zxid, data, authInfo: null } });
  }

  /** Sends a packet that carries, acknowledges or commits a run, like `broadcast`. */
  sendRun(links: readonly LinkId[], type: PacketType, run: Run): void {
    if (links.length > 0) this.#ready.sends.push({ links, packet: runPacket(type, run) });
  }

  /** Removes every SNAP that was not handed out yet. */
  dropSnapshots(): void {
    const { sends } = this.#ready;
    const kept = sends.filter(({ packet }) => packet.type !== PacketType.snap);
    sends.length = 0;
    for (const send of kept) sends.push(send);
  }

  take(): Ready {
    const taken = this.#ready;
    this.#readyCount += 1;
    this.#ready = emptyReady();
    return taken;
  }
}

export function isEmptyReady(ready: Ready): boolean {
  return (
    ready.disk.length === 0 &&
    ready.deliver.length === 0 &&
    ready.syncs.length === 0 &&
    ready.dials.length === 0 &&
    ready.lookups.length === 0 &&
    ready.sends.length === 0 &&
    ready.closes.length === 0 &&
    ready.notifications.length === 0 &&
    ready.events.length === 0
  );
}

function emptyReady(): Ready {
  return {
    disk: [],
    deliver: [],
    syncs: [],
    dials: [],
    lookups: [],
    sends: [],
    closes: [],
    notifications: [],
    events: [],
  };
}
