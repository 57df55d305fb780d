/**
 * Clients that write and read while a test does things to their ensemble. Records how long each
 * event took and how it affected writes, and checks in the end that no acknowledged write is lost.
 */
import type { ClientOptions } from "../../../src/client/index.ts";
import { dumpTree } from "../../support/checks/tree-dump.ts";
import { Workload } from "../../integration/support/workload.ts";
import { findViolations } from "../../integration/support/write-history.ts";
import { clusterTransport } from "./cluster-transport.ts";
import { Pulse, type Gaps } from "./pulse.ts";

/** One event and its effect on writes. */
export interface EventRow extends Gaps {
  readonly event: string;
  readonly tookMs: number;
}

interface LoadOptions {
  /** The node to write below, which must not exist. @default "/load" */
  readonly root?: string;
  /** See `Pulse.isSyncReliable`. @default true */
  readonly isSyncReliable?: boolean;
}

/** Writes that each writer must complete after an event, to measure its late effects too. */
const WRITES_AFTER = 20;

const COLUMNS = ["took", "longest gap", "all gaps", "one session", "unanswered", "disconnects"];

/** Clients of one ensemble. */
export class UnderLoad {
  readonly rows: EventRow[] = [];
  readonly #connectString: string;
  readonly #pulse: Pulse;
  readonly #load: Workload;

  private constructor(connectString: string, pulse: Pulse, load: Workload) {
    this.#connectString = connectString;
    this.#pulse = pulse;
    this.#load = load;
  }

  /** Begins to write and read; the ensemble must already serve clients. */
  static async start(connectString: string, options: LoadOptions = {}): Promise<UnderLoad> {
    const { root = "/load", isSyncReliable = true } = options;
    const pulse = await Pulse.start(connectString, `${root}-pulse`, isSyncReliable);
    // A light load, because all pods and the control plane share the machine's cores.
    const writing = { transport: clusterTransport, perBatch: 2, pauseMs: 200 };
    const load = await Workload.start(connectString, root, writing);
    await load.progress(WRITES_AFTER);
    return new UnderLoad(connectString, pulse, load);
  }

  /** Says that no ZooKeeper server leads any more: see `Pulse.isSyncReliable`. */
  relyOnSync(): void {
    this.#pulse.isSyncReliable = true;
  }

  /** Runs `action`, and records how it affected writes. */
  async during(event: string, action: () => Promise<unknown>): Promise<EventRow> {
    this.#pulse.take();
    const startedMs = performance.now();
    await action();
    const tookMs = performance.now() - startedMs;
    await this.progress();
    const row = { event, tookMs, ...this.#pulse.take() };
    this.rows.push(row);
    return row;
  }

  /** Waits until every writer has completed some more writes. */
  async progress(): Promise<void> {
    await this.#load.progress(WRITES_AFTER);
  }

  /** Ends all clients; returns all problems as sentences. `login` must open the whole tree. */
  async finish(login: ClientOptions = {}): Promise<string[]> {
    const history = await this.#load.finish();
    const problems = await this.#pulse.stop();
    const tree = await dumpTree(this.#connectString, { ...login, transport: clusterTransport });
    return [...problems, ...findViolations(history, tree)];
  }

  /** Ends all clients without a check. */
  async stop(): Promise<void> {
    await Promise.all([this.#load.finish(), this.#pulse.stop()]);
  }

  /** Returns the rows as a table. */
  format(): string {
    const heading = ["event".padEnd(34), ...COLUMNS.map((name) => name.padStart(13))].join("");
    const lines = this.rows.map(({ event, tookMs, longestMs, totalMs, sessionMs, ...counts }) =>
      [
        event.padEnd(34),
        ...[tookMs, longestMs, totalMs, sessionMs].map((ms) => `${Math.round(ms)} ms`.padStart(13)),
        ...[counts.unanswered, counts.disconnects].map((count) => String(count).padStart(13)),
      ].join(""),
    );
    return ["", heading, ...lines, ""].join("\n");
  }
}
