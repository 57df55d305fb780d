/**
 * The pulse of an ensemble: several sessions that write all the time, one write after the other,
 * and one session that reads. Measures for how long no session got a write acknowledged, and the
 * longest wait of a single session. Checks that no read is older than a write that was acknowledged
 * before the read began, and that no session expired.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { ClientOptions, EnsembleClient } from "../../../src/client/index.ts";
import { connect } from "../../support/strict-client.ts";
import { clusterTransport } from "./cluster-transport.ts";

const SESSIONS = 4;
const PAUSE_MS = 40;

/** Milliseconds above which a pause between acknowledged writes is a gap. Writes are far faster. */
const GAP_MS = 200;

const OPTIONS: ClientOptions = {
  transport: clusterTransport,
  sessionTimeoutMs: 10_000,
  firstConnectTimeoutMs: 20_000,
};

/** Gaps between writes, and unanswered writes, during a period. */
export interface Gaps {
  readonly longestMs: number;
  /** Sum of all gaps of the ensemble. */
  readonly totalMs: number;
  /** The longest wait of a single session. */
  readonly sessionMs: number;
  /** Number of writes without an answer. */
  readonly unanswered: number;
}

/** Sessions that write to and read from one ensemble. */
export class Pulse {
  /**
   * Whether a read after a sync must show all writes that were acknowledged before. A leader of
   * ZooKeeper answers the syncs of its own clients at once. A follower may then have acknowledged a
   * write that the leader has still to apply. After its removal, the leader misses more writes.
   * Reads must then only be no older than earlier ones of the session.
   */
  isSyncReliable: boolean;
  readonly #runs: Promise<void>[] = [];
  /** Time of the last acknowledged write: of each session, and of any session. */
  readonly #lastMs: number[];
  #anyLastMs = performance.now();
  #longestMs = 0;
  #totalMs = 0;
  #sessionMs = 0;
  #unanswered = 0;
  #isStopping = false;
  /** The highest acknowledged version of each session's own node. */
  readonly #versions: number[];
  readonly #problems: string[] = [];

  private constructor(clients: readonly EnsembleClient[], root: string, isSyncReliable: boolean) {
    this.isSyncReliable = isSyncReliable;
    this.#lastMs = clients.map(() => performance.now());
    this.#versions = clients.map(() => 0);
    clients.forEach((client, index) => {
      client.onState((state) => {
        if (state === "expired" && !this.#isStopping) this.#problems.push("A session expired");
      });
      this.#runs.push(this.#write(client, index, root));
    });
  }

  /** Creates `root`, and begins to write and read. */
  static async start(connectString: string, root: string, isSyncReliable: boolean): Promise<Pulse> {
    const opening = Array.from({ length: SESSIONS }, () => connect(connectString, OPTIONS));
    const clients = await Promise.all(opening);
    await clients[0]?.create(root);
    for (const index of clients.keys()) await clients[0]?.create(`${root}/${index}`);
    const pulse = new Pulse(clients, root, isSyncReliable);
    const reader = await connect(connectString, OPTIONS);
    pulse.#runs.push(pulse.#read(reader, root));
    return pulse;
  }

  /** Returns the gaps since the last call. */
  take(): Gaps {
    const nowMs = performance.now();
    this.#note(nowMs);
    for (const lastMs of this.#lastMs) {
      this.#sessionMs = Math.max(this.#sessionMs, nowMs - lastMs);
    }
    const gaps = {
      longestMs: this.#longestMs,
      totalMs: this.#totalMs,
      sessionMs: this.#sessionMs,
      unanswered: this.#unanswered,
    };
    this.#longestMs = this.#totalMs = this.#sessionMs = this.#unanswered = 0;
    return gaps;
  }

  /** Ends all sessions; returns the problems found, as sentences. */
  async stop(): Promise<readonly string[]> {
    this.#isStopping = true;
    await Promise.all(this.#runs);
    return this.#problems;
  }

  async #write(client: EnsembleClient, index: number, root: string): Promise<void> {
    while (!this.#isStopping && client.state !== "expired") {
      try {
        const { version } = await client.setData(`${root}/${index}`, "pulse");
        const nowMs = performance.now();
        this.#note(nowMs);
        const lastMs = this.#lastMs[index] ?? nowMs;
        this.#sessionMs = Math.max(this.#sessionMs, nowMs - lastMs);
        this.#lastMs[index] = nowMs;
        this.#versions[index] = version;
      } catch {
        this.#unanswered += 1;
      }
      await sleep(PAUSE_MS);
    }
    await client.close();
  }

  async #read(client: EnsembleClient, root: string): Promise<void> {
    const seen = this.#versions.map(() => 0);
    while (!this.#isStopping && client.state !== "expired") {
      const before = [...this.#versions];
      const wasReliable = this.isSyncReliable;
      try {
        await client.sync(root);
        for (const [index, expected] of before.entries()) {
          const { stat } = await client.getData(`${root}/${index}`);
          const earlier = seen[index] ?? 0;
          seen[index] = stat.version;
          if (stat.version < earlier) {
            this.#problems.push(`Read version ${stat.version} after ${earlier} was read`);
          }
          if (stat.version >= expected || !wasReliable || !this.isSyncReliable) continue;
          this.#problems.push(`Read version ${stat.version} after ${expected} was acknowledged`);
        }
      } catch {
        // A read without an answer proves nothing.
      }
      await sleep(PAUSE_MS);
    }
    await client.close();
  }

  /** Ends the pause since the last acknowledged write, and counts it. */
  #note(nowMs: number): void {
    const gapMs = nowMs - this.#anyLastMs;
    this.#longestMs = Math.max(this.#longestMs, gapMs);
    if (gapMs > GAP_MS) this.#totalMs += gapMs;
    this.#anyLastMs = nowMs;
  }
}
