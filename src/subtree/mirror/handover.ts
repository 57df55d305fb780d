/**
 * Copies a subtree whose clients are about to change sides. The caller keeps them from the target,
 * stops them at the source, and then asks for the end. Once that is verified, this process never
 * writes again, so the clients may have the target.
 */
import { messageOf, type Clock } from "../../base/index.ts";
import { hasCode, type EnsembleClient } from "../../client/index.ts";
import { orNull, pauseBeforeRetry, unlessAborted } from "../../recipes/index.ts";
import { pathAt } from "../subtree-format.ts";
import { MirrorError } from "./mirror-error.ts";
import type { MirrorEnd, MirrorOptions } from "./mirror-options.ts";
import type { MirrorStatus } from "./mirror-status.ts";
import { Mirror, isTransient } from "./mirror.ts";
import { PathFilter } from "./path-filter.ts";
import { Verifier, type Difference } from "./verifier.ts";

/** What may be left for the time in which the clients are stopped. */
const LAG_SECONDS_MAX = 1.5;
const WRITES_MAX = 5000;

/** The mirror would have removed a difference that has had no event for so long. */
const STUCK_MS = 5000;
const RETRY_MS = 250;

const EXCLUSIVE: Omit<MirrorOptions, "source" | "target"> = {
  isExclusive: true,
  filter: new PathFilter([], []),
  onConflict: "overwrite",
  acl: null,
  // A team has no other way to move such a counter.
  raiseMax: Infinity,
  rescanMs: 10_000,
  isOnce: false,
  acceptsSource: true,
};

export interface HandoverOptions {
  /** With the logins of both `asClient` and `asStopped`, so that its sessions outlast the stop. */
  readonly source: MirrorEnd;
  readonly target: MirrorEnd;
  /** Connects to the source with a login that works until the stop. */
  readonly asClient: MirrorEnd["connect"];
  /** Connects to it with one that works only once the stop is committed. */
  readonly asStopped: MirrorEnd["connect"];
  readonly clock: Clock;
}

export interface HandoverReport {
  readonly state: "behind" | "caughtUp" | "verified";
  /** What it is waiting for. */
  readonly detail?: string;
  /** Whether only ephemeral znodes are left, whose sessions have yet to end. */
  readonly awaitsSessions?: boolean;
  /** Whether a znode cannot be copied until somebody acts. */
  readonly isBlocked?: boolean;
}

export class Handover {
  readonly #options: HandoverOptions;
  readonly #status: MirrorStatus;
  readonly #stopMirror = new AbortController();
  readonly #failure = Promise.withResolvers<never>();
  #mirroring: Promise<void> | undefined;
  #verifier: Verifier | undefined;
  #finishing: Promise<HandoverReport> | undefined;
  #isSourceStopped = false;
  /** A position of the source after the stop. */
  #stopZxid: bigint | undefined;
  /** The copies up to this zxid of the target had an original after the stop. */
  #equalZxid = 0n;

  constructor(options: HandoverOptions, status: MirrorStatus) {
    this.#options = options;
    this.#status = status;
  }

  /** Runs until `stop` aborts, also after the end is verified. @throws as `Mirror.run` does. */
  async run(stop: AbortSignal): Promise<void> {
    const { source, target, asClient } = this.#options;
    // A process that starts late would overwrite what clients have written at the target.
    if (!(await mayRead(asClient, source.root))) {
      const why = "the source refuses its clients' login, so they may be at the target already";
      throw new MirrorError("source", `Cannot copy '${source.root}': ${why}`);
    }
    const options = { ...EXCLUSIVE, source, target };
    const ending = new AbortController();
    this.#mirroring = new Mirror(options, this.#status).run(this.#stopMirror.signal);
    const tasks = [this.#mirroring, this.#keepVerifying(ending.signal)];
    for (const task of tasks) task.catch(this.#failure.reject);
    try {
      await unlessAborted(stop, this.#failure.promise);
    } catch (error) {
      if (!stop.aborted) throw error;
    } finally {
      ending.abort();
      this.#stopMirror.abort();
      await Promise.allSettled(tasks);
    }
  }

  /** Tells whether a stop of the source would be short. */
  report(): Promise<HandoverReport> {
    return this.#withVerifier(async (verifier) => {
      const differences = await this.#check(verifier);
      const { phase, lagSeconds } = this.#status.report();
      if (phase !== "following" || (lagSeconds ?? Infinity) > LAG_SECONDS_MAX)
        return behind("Catching up with the source");
      const writes = differences.reduce((sum, one) => sum + one.writes, 0);
      if (writes > WRITES_MAX) return behind("Raising versions and sequence counters");
      const limitMs = this.#options.clock.monotonicMs() - STUCK_MS;
      const stuck = differences.find((one) => one.writes > 0 && one.seenMs < limitMs);
      return stuck ? behind(this.#describe(stuck)) : { state: "caughtUp" };
    });
  }

  /** Ends the copying if both sides are equal. Call it when no client can write at the source. */
  finish(): Promise<HandoverReport> {
    return (this.#finishing ??= this.#withVerifier((verifier) => this.#finish(verifier)).finally(
      () => (this.#finishing = undefined),
    ));
  }

  async #finish(verifier: Verifier): Promise<HandoverReport> {
    const { source, asStopped } = this.#options;
    this.#isSourceStopped ||= await mayRead(asStopped, source.root);
    if (!this.#isSourceStopped) return behind("The source has not committed the stop");
    if (!this.#stopMirror.signal.aborted) {
      this.#equalZxid = verifier.targetZxid;
      const differences = await this.#check(verifier);
      this.#stopZxid ??= verifier.sourceZxid;
      const left = differences.find(({ writes }) => writes > 0) ?? differences[0];
      if (left !== undefined)
        return { ...behind(this.#describe(left)), awaitsSessions: left.writes === 0 };
      // The verifier does not see ACLs.
      if (this.#replayedZxid < this.#stopZxid) return behind("Copying the last ACLs");
      this.#stopMirror.abort();
    }
    // Only a check after the mirror's last write counts.
    await this.#mirroring;
    const changed = (await this.#check(verifier)).find((one) => !this.#hasExpiredAtSource(one));
    if (changed === undefined) return { state: "verified" };
    const message = `The subtree has changed after the last copy. ${this.#describe(changed)}`;
    this.#failure.reject(new MirrorError("conflict", message));
    return behind(message);
  }

  /** The mirror also passes a write that was refused, so both facts must be of one instant. */
  get #replayedZxid(): bigint {
    return this.#status.progress().problems.length > 0 ? 0n : this.#status.caughtUpZxid;
  }

  /** If the target's clock is behind, a copy has the older mtime even after its renewal. */
  async #check(verifier: Verifier): Promise<Difference[]> {
    const replayedZxid = this.#replayedZxid;
    const differences = await verifier.check();
    return differences.filter(
      ({ renewalZxid }) => renewalZxid === undefined || renewalZxid > replayedZxid,
    );
  }

  /** A stopped source still removes containers and TTL znodes. So will the target. */
  #hasExpiredAtSource({ original, copy }: Difference): boolean {
    if (original !== null || copy?.stat.ephemeralOwner !== 0n) return false;
    return copy.storedOwner !== 0n && copy.stat.czxid <= this.#equalZxid;
  }

  async #withVerifier(
    work: (verifier: Verifier) => Promise<HandoverReport>,
  ): Promise<HandoverReport> {
    const [problem] = this.#status.progress().problems;
    if (problem !== undefined) {
      return { ...behind(`Cannot copy '${problem.path}': ${problem.reason}`), isBlocked: true };
    }
    if (this.#verifier === undefined) {
      const { phase } = this.#status.report();
      const [reason = "Verifying all znodes"] = this.#status.findProblems();
      return behind(phase === "comparing" ? "Copying all znodes" : reason);
    }
    try {
      return await work(this.#verifier);
    } catch (error) {
      return behind(messageOf(error));
    }
  }

  /** Compares everything again after each lost connection. */
  async #keepVerifying(stop: AbortSignal): Promise<void> {
    while (!stop.aborted) {
      await pauseBeforeRetry(stop, RETRY_MS);
      // Before that, it would only list the znodes that are yet to be copied.
      const isDue = this.#status.report().phase === "following" || this.#stopMirror.signal.aborted;
      if (!isDue || stop.aborted) continue;
      try {
        await this.#verify(stop);
      } catch (error) {
        if (!stop.aborted && !isTransient(error)) throw error;
      }
    }
  }

  async #verify(stop: AbortSignal): Promise<void> {
    const { source, target, clock } = this.#options;
    await using from = await source.connect();
    await using to = await target.connect();
    const sides = {
      source: { client: from, root: source.root },
      target: { client: to, root: target.root },
    };
    const verifier = (this.#verifier = await unlessAborted(stop, Verifier.open(sides, clock)));
    try {
      await unlessAborted(stop, unlessAborted(verifier.ended, new Promise(() => undefined)));
    } finally {
      this.#verifier = undefined;
    }
  }

  #describe({ subpath, reason }: Difference): string {
    return `At '${pathAt(this.#options.source.root, subpath)}', ${reason}`;
  }
}

function behind(detail: string): HandoverReport {
  return { state: "behind", detail };
}

async function mayRead(connect: () => Promise<EnsembleClient>, root: string): Promise<boolean> {
  try {
    await using client = await connect();
    await client.sync();
    return (await orNull(client.getData(root), "noAuth")) !== null;
  } catch (error) {
    // Such an ensemble admits no client without a valid login.
    if (hasCode(error, "authFailed", "sessionClosedRequireSaslAuth")) return false;
    throw error;
  }
}
