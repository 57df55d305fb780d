/**
 * The pulse of an ensemble: several sessions that write all the time, one write after the other,
 * and one session that reads. Measures for how long no session got a write acknowledged, and the
 * longest wait of a single session. Checks that no read is older than a write that was acknowledged
 * before the read began, and that no session expired.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { ClientOptions, EnsembleClient } from "../../../src/client/index.ts";
import type { WriteRecord } from "../../integration/support/write-history.ts";
import { Writer } from "../../integration/support/writer.ts";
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
  /** Connections that the writing sessions lost, including those to a failed member. */
  readonly disconnects: number;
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
  #writers: Writer[] = [];
  #reading: Promise<void> = Promise.resolve();
  /** Time of the last acknowledged write: of each session, and of any session. */
  readonly #lastMs = Array.from({ length: SESSIONS }, () => 0);
  #anyLastMs = performance.now();
  #longestMs = 0;
  #totalMs = 0;
  #sessionMs = 0;
  #unanswered = 0;
  #disconnects = 0;
  #isStopping = false;
  /** The highest acknowledged version of each session's own node. */
  readonly #versions = Array.from({ length: SESSIONS }, () => 0);
  readonly #problems: string[] = [];

  private constructor(isSyncReliable: boolean) {
    this.isSyncReliable = isSyncReliable;
  }

  /** Creates `root`, and begins to write and read. */
  static async start(connectString: string, root: string, isSyncReliable: boolean): Promise<Pulse> {
    const pulse = new Pulse(isSyncReliable);
    const reader = await connect(connectString, OPTIONS);
    await reader.create(root);
    const opening = Array.from({ length: SESSIONS }, (_, index) =>
      Writer.open(connectString, `${root}/${index}`, {
        ...OPTIONS,
        only: "blindSet",
        perBatch: 1,
        pauseMs: PAUSE_MS,
        afterWrite: (record) => pulse.#count(index, record),
      }),
    );
    pulse.#writers = await Promise.all(opening);
    pulse.#anyLastMs = performance.now();
    pulse.#lastMs.fill(pulse.#anyLastMs);
    for (const writer of pulse.#writers) {
      writer.start().client.onState((state) => {
        if (state === "disconnected") pulse.#disconnects += 1;
        if (state === "expired" && !pulse.#isStopping) pulse.#problems.push("A session expired");
      });
    }
    pulse.#reading = pulse.#read(reader, root);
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
      disconnects: this.#disconnects,
    };
    this.#longestMs = this.#totalMs = this.#sessionMs = this.#unanswered = this.#disconnects = 0;
    return gaps;
  }

  /** Ends all sessions; returns the problems found, as sentences. */
  async stop(): Promise<readonly string[]> {
    this.#isStopping = true;
    const report = (error: unknown): number => this.#problems.push(String(error));
    await Promise.all([this.#reading, ...this.#writers.map((one) => one.stop().catch(report))]);
    return this.#problems;
  }

  #count(index: number, { acknowledged }: WriteRecord): void {
    if (acknowledged === undefined) {
      this.#unanswered += 1;
      return;
    }
    const nowMs = performance.now();
    this.#note(nowMs);
    this.#sessionMs = Math.max(this.#sessionMs, nowMs - (this.#lastMs[index] ?? nowMs));
    this.#lastMs[index] = nowMs;
    this.#versions[index] = acknowledged.version;
  }

  async #read(client: EnsembleClient, root: string): Promise<void> {
    const seen = this.#versions.map(() => 0);
    while (!this.#isStopping && client.state !== "expired") {
      const before = [...this.#versions];
      const wasReliable = this.isSyncReliable;
      try {
        await client.sync(root);
        for (const [index, expected] of before.entries()) {
          const { stat } = await client.getData(`${root}/${index}/blind`);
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
