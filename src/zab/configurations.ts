/**
 * The configurations that a server knows: the one in force, and at most one later proposal that is
 * not known to be committed (ZooKeeper's `quorumVerifier` and `lastSeenQuorumVerifier`). While
 * there is a proposed configuration, every decision of this server needs a quorum of both.
 *
 * A reconfiguration is a transaction of the history like any other, so no committed one is lost. A
 * server takes a reconfiguration into account as soon as it is in its log. Before it logs another
 * one, it makes the committed one durable. Therefore, after any crash:
 *
 * 1. `active` is a configuration that was committed.
 * 2. Of the reconfigurations in the log (or the state), only the newest can be newer than `active`;
 *    it is `lastSeen`.
 *
 * Two configurations cannot have two leaders in one epoch, because the next configuration is
 * committed only when it is in the logs of a quorum of this one. A server that does not know the
 * next one still needs a quorum of this one to lead. A member of that quorum has a longer log, so
 * the server gives up.
 *
 * The longest log may be that of a new voter, and a server that lacks the proposal must be able to
 * follow it. So votes tell of proposals. One that is only `heard` of counts for no quorum.
 */
import { assert, type Logger } from "../base/index.ts";
import { QuorumConfigError, formatHex } from "../wire/index.ts";
import { hasSameMembers, parseMembership, quorumAddresses, type Membership } from "./membership.ts";
import { Voters, VOTERS_MAX, type QuorumRule } from "./quorum.ts";
import type { Outbox } from "./ready.ts";

export interface ConfigurationsOptions {
  readonly active: Membership;
  readonly lastSeen: Membership | undefined;
  /** Whether configurations can change; if not, this server ignores those of other servers. */
  readonly isChangeable: boolean;
  readonly rule: QuorumRule | undefined;
  readonly outbox: Outbox;
  readonly logger: Logger;
}

export class Configurations {
  readonly isChangeable: boolean;
  readonly #options: ConfigurationsOptions;
  /** Invariant: its version only grows. */
  #active: Membership;
  /** Invariant: it is newer than `#active`, and the voters of both fit into a mask. */
  #lastSeen: Membership | undefined;
  #heard: Membership | undefined;
  #heardVoters: Voters | undefined;
  #voters: Voters;
  #electors: Voters;

  constructor(options: ConfigurationsOptions) {
    const { active, lastSeen, isChangeable } = options;
    this.#options = options;
    this.isChangeable = isChangeable;
    this.#active = active;
    const isNewer = lastSeen !== undefined && lastSeen.version > active.version;
    this.#lastSeen = isChangeable && isNewer ? lastSeen : undefined;
    this.#electors = new Voters([active], options.rule);
    this.#voters = this.#computeVoters();
  }

  /** The newest configuration that is known to be committed. */
  get active(): Membership {
    return this.#active;
  }

  /** A newer configuration that was proposed; undefined if there is none. */
  get lastSeen(): Membership | undefined {
    return this.#lastSeen;
  }

  get newest(): Membership {
    return this.#lastSeen ?? this.#active;
  }

  /** The voters of `active` and, while there is one, of `lastSeen`. Replaced, never changed. */
  get voters(): Voters {
    return this.#voters;
  }

  /**
   * The voters of `active` alone. Only they elect, because an election merely chooses a candidate,
   * which must then win a quorum of both configurations for its epoch. Servers that are voters only
   * in `lastSeen` may not know of it, and then do not vote.
   */
  get electors(): Voters {
    return this.#electors;
  }

  /** The voters of a proposed configuration that only other servers have, if any. */
  get heardVoters(): Voters | undefined {
    return this.#heardVoters;
  }

  /** Whether the configuration in force or the proposed one lists `sid`. */
  isMember(sid: bigint): boolean {
    if (this.#voters.has(sid)) return true;
    return [this.#active, this.newest].some(({ observers }) => observers.includes(sid));
  }

  /** Whether `sid` is an observer in the configuration in force. */
  isObserver(sid: bigint): boolean {
    return this.#active.observers.includes(sid);
  }

  /**
   * Records a proposed configuration before it is logged. A configuration that is not newer than
   * the known ones changes nothing. Only one is proposed at a time, so the one seen before it has
   * been committed.
   *
   * @throws QuorumConfigError when the old and the new one together have too many voters.
   */
  see(next: Membership): void {
    if (!this.isChangeable || next.version <= this.newest.version) return;
    if (!this.canSee(next)) {
      throw new QuorumConfigError(`at most ${VOTERS_MAX} old and new voters combined`);
    }
    if (this.#lastSeen !== undefined) this.activate(this.#lastSeen);
    this.#setLastSeen(next);
  }

  /** Whether `next` fits into a mask with the configuration that is in force by then. */
  canSee(next: Membership): boolean {
    return fitTogether(this.newest, next);
  }

  /**
   * Adapts to a log that was truncated or replaced. `inState` is the newest configuration left in
   * it; the one seen before may be gone.
   */
  historyReplaced(inState: Membership): void {
    const seen = this.#lastSeen;
    if (seen !== undefined && seen.version !== inState.version) this.#setLastSeen(undefined);
    this.see(inState);
  }

  /**
   * Puts a committed configuration in force. Returns whether its members differ from those of the
   * one before. A configuration that is not newer changes nothing.
   */
  activate(next: Membership): boolean {
    if (!this.isChangeable || next.version <= this.#active.version) return false;
    const { outbox, logger } = this.#options;
    if (this.newest.version > next.version && !fitTogether(next, this.newest)) {
      // A leader proposes only a configuration that fits with the one before it.
      logger.warn("Ignoring a configuration with too many voters", { voters: next.voters });
      return false;
    }
    const isChange = !hasSameMembers(this.#active, next);
    this.#active = next;
    this.#electors = new Voters([next], this.#options.rule);
    const wasSeen = this.#lastSeen;
    if (wasSeen !== undefined && wasSeen.version <= next.version) this.#lastSeen = undefined;
    this.#voters = this.#computeVoters();
    logger.info("Configuration activated", {
      version: formatHex(next.version),
      voters: next.voters,
      observers: next.observers,
    });
    outbox.pending.disk.push({ seq: outbox.nextSeq(), kind: "active-config", config: next });
    this.#report();
    return isChange;
  }

  /**
   * Adopts a newer configuration that came with a vote, while this server is looking. The sender
   * knows that it is committed. Returns whether the members changed.
   */
  learn(text: string | null): boolean {
    const next = this.#readVote(text, this.#active);
    return next !== undefined && this.activate(next);
  }

  /** Whether a vote has an older configuration, in which its sender has another address. */
  hasMoved(sender: bigint, text: string | null): boolean {
    const active = this.#active;
    const told = active.unprovenText === undefined ? this.#readVote(text, active) : undefined;
    if (told === undefined || told.version >= active.version) return false;
    return quorumAddresses(told, sender) !== quorumAddresses(active, sender);
  }

  /** Whether a vote's configuration has the voters of the one in force, also if that is fixed. */
  hasSameVoters(text: string | null): boolean {
    const { voters, text: own } = this.#active;
    if (text === null || text === own) return text === own;
    const told = this.#parseVote(text)?.voters;
    return told?.length === voters.length && told.every((sid) => voters.includes(sid));
  }

  /** Returns the version of a vote's configuration, or else of the one in force. */
  versionIn(text: string | null): bigint {
    return (this.#readVote(text, this.#active) ?? this.#active).version;
  }

  /** Records a proposed configuration from a vote. Returns whether it was new. */
  hear(text: string | null): boolean {
    const known = this.#heard ?? this.newest;
    const next = this.#readVote(text, known);
    if (next === undefined) return false;
    if (next.version <= known.version || next.version <= this.newest.version) return false;
    this.#setHeard(next);
    return true;
  }

  /** Call this on entering service: the log now has every proposal that matters. */
  forgetHeard(): void {
    if (this.#heard !== undefined) this.#setHeard(undefined);
  }

  /** Returns the configuration in a vote, unless it is the `known` one or of no use. */
  #readVote(text: string | null, known: Membership): Membership | undefined {
    if (!this.isChangeable || text === null || text === known.text) return undefined;
    return this.#parseVote(text);
  }

  #parseVote(text: string): Membership | undefined {
    try {
      return parseMembership(text);
    } catch (error) {
      if (!(error instanceof QuorumConfigError)) throw error;
      this.#options.logger.warn("Ignoring the configuration of a vote", {
        expected: error.message,
      });
      return undefined;
    }
  }

  #setHeard(next: Membership | undefined): void {
    this.#heard = next;
    this.#heardVoters = next && new Voters([next]);
    this.#report();
  }

  #setLastSeen(next: Membership | undefined): void {
    this.#lastSeen = next;
    this.#voters = this.#computeVoters();
    this.#report();
  }

  #report(): void {
    const known = { active: this.#active, lastSeen: this.#lastSeen, heard: this.#heard };
    this.#options.outbox.pending.events.push({ kind: "config", ...known });
  }

  #computeVoters(): Voters {
    const seen = this.#lastSeen;
    if (seen === undefined) return this.#electors;
    assert(seen.version > this.#active.version, "a proposed configuration is the newer one");
    return new Voters([this.#active, seen], this.#options.rule);
  }
}

function fitTogether(one: Membership, other: Membership): boolean {
  return new Set([...one.voters, ...other.voters]).size <= VOTERS_MAX;
}
