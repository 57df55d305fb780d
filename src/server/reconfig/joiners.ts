/**
 * Decides what servers outside the configuration get. Such a server may learn if it is _expected_,
 * so that it must answer at a known address like a member; if it is a guest with a certificate or a
 * login; or if `ensemble.joiners` has opened the port. The others wait, and get nothing.
 *
 * A server is expected while the operator lists it, and for a short time after an authorised
 * reconfiguration has named or removed it. A link that was admitted lasts until it ends.
 */
import type { Clock } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import type { QuorumConfig, ServerSpec } from "../../wire/index.ts";
import { ownSid, type Learner } from "../../zab/index.ts";
import type { EnsembleView } from "./ensemble-view.ts";

type Linked = Pick<Learner, "link">;

export interface JoinersOptions {
  readonly config: ServerConfig;
  readonly view: EnsembleView;
  readonly clock: Clock;
  readonly learners: () => Iterable<Learner>;
  readonly isAuthenticated: (learner: Linked) => boolean;
  readonly close: (learner: Learner) => void;
}

/** Time between two looks at the learners, in ms. */
const SCAN_MS = 100;
/** What an election and a connection add to a joiner's pause between two attempts, in ms. */
const RETURN_MS = 2000;
/** Most servers whose last contact is remembered. Anyone can state an id. */
const SEEN_MAX = 256;

export class Joiners {
  /** How long a server has to connect or catch up, in ms: `initLimit`. */
  readonly patienceMs: number;
  readonly #options: JoinersOptions;
  #listed: readonly ServerSpec[] = [];
  /** The servers that a reconfiguration has named or removed, and until when they are expected. */
  readonly #invited = new Map<bigint, { readonly line: ServerSpec; untilMs: number }>();
  /** When each non-member last had a link; the newest last. */
  readonly #seenAtMs = new Map<bigint, number>();
  /** The election addresses at which learners were known when they were admitted. */
  readonly #admittedAt = new WeakMap<Linked, string>();
  #active: QuorumConfig;
  #scanAtMs = 0;
  #formerUntilMs = -Infinity;

  constructor(options: JoinersOptions) {
    const { config, view } = options;
    this.#options = options;
    this.patienceMs = config.initLimitTicks * config.tickTimeMs;
    this.#active = view.active;
    view.onChange(() => this.#followMembers());
  }

  /** Whether a server was removed so recently that it may still connect. */
  get expectsFormerMember(): boolean {
    return this.#options.clock.monotonicMs() < this.#formerUntilMs;
  }

  /** Whether a learner that states `sid` may have the data, and forward requests. */
  mayLearn(learner: Linked, sid: bigint): boolean {
    const { config, isAuthenticated } = this.#options;
    if (config.takesJoiners || (config.reconfigEnabled && isAuthenticated(learner))) return true;
    const line = this.#lineOf(sid);
    if (line === undefined) return false;
    this.#admittedAt.set(learner, addressesOf(line));
    return true;
  }

  /** Whether the votes of `sid` may count, and bring a configuration. */
  mayVote(sid: bigint): boolean {
    const { config } = this.#options;
    return config.takesJoiners || this.#lineOf(sid) !== undefined || authenticatesAll(config);
  }

  /** Takes the servers that the operator lists. */
  list(lines: readonly ServerSpec[]): void {
    this.#listed = lines;
    this.#publish();
  }

  /**
   * Expects the new servers of a configuration that an authorised client has asked for. Returns the
   * new voters among them.
   */
  invite(next: QuorumConfig): bigint[] {
    const { view, learners, close } = this.#options;
    const lines = [...next.servers.values()].filter(({ sid }) => !view.active.servers.has(sid));
    for (const learner of learners()) {
      const line = lines.find(({ sid }) => sid === ownSid(learner.sid));
      const before = this.#admittedAt.get(learner);
      // It has proven another address, so its acknowledgements must not count for this server.
      if (line && before !== undefined && before !== addressesOf(line)) close(learner);
    }
    this.#expect(lines);
    this.#scan(this.#options.clock.monotonicMs());
    return lines.flatMap(({ sid, role }) => (role === "participant" ? sid : []));
  }

  /** Whether a non-member runs and asks to learn, but is not synchronised yet. */
  isOnItsWay(sid: bigint): boolean {
    const { config, clock, learners } = this.#options;
    for (const learner of learners())
      if (learner.sid === sid && learner.stage === "synced") return false;
    const absentMs = clock.monotonicMs() - (this.#seenAtMs.get(sid) ?? -Infinity);
    return absentMs < config.tickTimeMs + RETURN_MS;
  }

  /** Call at each turn. */
  tick(nowMs: number): void {
    if (nowMs >= this.#scanAtMs) this.#scan(nowMs);
  }

  #scan(nowMs: number): void {
    const { view, learners } = this.#options;
    this.#scanAtMs = nowMs + SCAN_MS;
    for (const { stage, sid: admitted, waitsAs, isArchiver } of learners()) {
      const sid = stage === "connected" ? waitsAs : ownSid(admitted);
      if (sid === undefined || isArchiver || view.active.servers.has(sid)) continue;
      this.#seenAtMs.delete(sid);
      this.#seenAtMs.set(sid, nowMs);
      // A server with an empty disk connects again after its snapshot, however long that takes.
      const invited = this.#invited.get(sid);
      if (invited && stage !== "connected" && stage !== "synced")
        invited.untilMs = nowMs + this.patienceMs;
    }
    for (const oldest of this.#seenAtMs.keys()) {
      if (this.#seenAtMs.size <= SEEN_MAX) break;
      this.#seenAtMs.delete(oldest);
    }
    const count = this.#invited.size;
    for (const [sid, { untilMs }] of this.#invited) if (untilMs < nowMs) this.#invited.delete(sid);
    if (this.#invited.size < count) this.#publish();
  }

  /** A removed server keeps its clients, so it must be able to follow the next leader. */
  #followMembers(): void {
    const before = this.#active;
    const { active } = this.#options.view;
    if (active === before) return;
    this.#active = active;
    const removed = [...before.servers.values()].filter(({ sid }) => !active.servers.has(sid));
    if (removed.length > 0)
      this.#formerUntilMs = this.#options.clock.monotonicMs() + this.patienceMs;
    this.#expect(removed);
  }

  #expect(lines: readonly ServerSpec[]): void {
    if (lines.length === 0) return;
    const untilMs = this.#options.clock.monotonicMs() + this.patienceMs;
    for (const line of lines) this.#invited.set(line.sid, { line, untilMs });
    this.#publish();
  }

  #publish(): void {
    const invited = Array.from(this.#invited.values(), ({ line }) => line);
    const listed = this.#listed.filter(({ sid }) => !this.#invited.has(sid));
    this.#options.view.expect([...invited, ...listed]);
  }

  #lineOf(sid: bigint): ServerSpec | undefined {
    return this.#options.view.lines.find((line) => line.sid === sid);
  }
}

/** Whether no server can connect without a certificate or a login. */
function authenticatesAll({ quorumSasl, live: { quorumTls } }: ServerConfig): boolean {
  if (quorumSasl?.isRequired === true) return true;
  return quorumTls?.takesPlain === false && quorumTls.clientAuth === "need";
}

function addressesOf({ addresses }: ServerSpec): string {
  return addresses.map(({ host, electionPort }) => `${host}:${electionPort}`).join(" ");
}
