/** What a mirror process knows about its work: phase, lag, problems and counts. */
import {
  describeStreak,
  extendStreak,
  hasTimedOut,
  isWorthLogging,
  type Clock,
  type Streak,
} from "../../base/index.ts";
import type { Step } from "./plan-step.ts";
import type { Problem, Progress } from "./state-format.ts";
import { UnlockedCopies } from "./unlocked-copies.ts";

/** Limits of the list of problems in a report, which must fit into one node. */
const LISTED_MAX = 100;
const TEXT_LENGTH_MAX = 500;

export const phases = ["waiting", "stopped", "standby", "comparing", "following"] as const;

export type Phase = (typeof phases)[number];

export interface Counts {
  created: number;
  changed: number;
  deleted: number;
}

export interface Summary extends Readonly<Counts> {
  readonly phase: Phase;
  readonly lagSeconds: number | null;
  readonly problemCount: number;
}

/** The last two name a znode at the source that a safety check may not read. */
type Warning = "protected" | "exposed" | "noRestoreCheck" | "noReverseCheck";

export type MirrorEvent =
  | { readonly event: "phase"; readonly phase: Phase; readonly reason: string | undefined }
  | ({ readonly event: "problem" } & Problem)
  | { readonly event: "solved" | Warning; readonly path: string }
  | { readonly event: "overwritten"; readonly path: string; readonly reason: string }
  | ({ readonly event: "progress" | "end" } & Summary)
  | { readonly event: "listening"; readonly port: number };

export class MirrorStatus {
  /** The name of this process. */
  readonly process: string;
  readonly counts: Counts = { created: 0, changed: 0, deleted: 0 };
  readonly unlocked = new UnlockedCopies();
  readonly clock: Clock;
  readonly #onEvent: (event: MirrorEvent) => void;
  readonly #problems = new Map<string, Problem>();
  #phase: Phase = "waiting";
  #reason: string | undefined;
  #wasActive = false;
  #hasWorked = false;
  readonly #warned = new Set<string>();
  #failures: Streak | undefined;
  #caughtUpMs: number | null = null;
  #caughtUpZxid = 0n;

  constructor(process: string, clock: Clock, onEvent: (event: MirrorEvent) => void) {
    this.process = process;
    this.clock = clock;
    this.#onEvent = onEvent;
  }

  /** Whether this process has ever begun to copy. */
  get wasActive(): boolean {
    return this.#wasActive;
  }

  /** Records a failed run. Returns false if the mirror never worked and its retries timed out. */
  failed(reason: string): boolean {
    const failures = (this.#failures = extendStreak(
      this.#failures,
      reason,
      this.clock.monotonicMs(),
    ));
    this.enter("waiting", reason);
    if (isWorthLogging(failures))
      this.#onEvent({ event: "phase", phase: "waiting", reason: this.findProblems()[0] });
    return this.#hasWorked || !hasTimedOut(failures);
  }

  enter(phase: Phase, reason?: string): void {
    if (phase !== "waiting") this.#hasWorked = true;
    if (phase !== "waiting" && phase !== "comparing") this.#failures = undefined;
    if (phase === this.#phase && reason === this.#reason) return;
    [this.#phase, this.#reason] = [phase, reason];
    if (phase === "standby") {
      // From now on only the active process knows these.
      this.#caughtUpMs = null;
      this.#problems.clear();
      this.unlocked.clear();
    }
    this.#onEvent({ event: "phase", phase, reason });
  }

  /** Notes that this process begins to copy. The lag continues from the stored progress. */
  tookOver({ caughtUpMs }: Progress): void {
    this.#wasActive = true;
    this.#caughtUpMs = caughtUpMs;
    this.enter("comparing");
  }

  /** The source's transactions up to this one are dealt with. */
  get caughtUpZxid(): bigint {
    return this.#caughtUpZxid;
  }

  /** @param catchUp deals with all changes before its call, and returns a zxid that covers them. */
  async measure(catchUp: () => Promise<bigint>): Promise<void> {
    const startMs = this.clock.wallMs();
    this.#caughtUpZxid = await catchUp();
    this.#caughtUpMs = startMs;
  }

  wrote(type: Step["type"], path: string, conflict: string | undefined): void {
    if (type === "create") this.counts.created += 1;
    if (type === "setData" || type === "setAcl") this.counts.changed += 1;
    if (type === "delete") this.counts.deleted += 1;
    if (conflict !== undefined) this.#onEvent({ event: "overwritten", path, reason: conflict });
  }

  /** Reports only the first path of each kind, because usually all copies are affected. */
  warn(event: Warning, path: string): void {
    if (!this.#warned.has(event)) this.#onEvent({ event, path });
    this.#warned.add(event);
  }

  found(subpath: string, problem: Problem): void {
    if (this.#problems.get(subpath)?.reason === problem.reason) return;
    this.#problems.set(subpath, problem);
    this.#onEvent({ event: "problem", ...problem });
  }

  solved(subpath: string): void {
    const problem = this.#problems.get(subpath);
    this.#problems.delete(subpath);
    if (problem !== undefined) this.#onEvent({ event: "solved", path: problem.path });
  }

  /** Returns the relative paths of the znodes that are not copied as they should be. */
  problemPaths(): string[] {
    return [...this.#problems.keys()].filter((key) => !key.endsWith("/"));
  }

  /** Returns the relative paths of those whose counter is behind. See `counterKey`. */
  counterPaths(): string[] {
    return [...this.#problems.keys()].flatMap((key) => (key.endsWith("/") ? key.slice(0, -1) : []));
  }

  progress(): Progress {
    const cut = (text: string): string => text.slice(0, TEXT_LENGTH_MAX);
    const problems = [...this.#problems.values()]
      .slice(0, LISTED_MAX)
      .map(({ kind, path, reason }) => ({ kind, path: cut(path), reason: cut(reason) }));
    const problemCount = this.#problems.size;
    return { process: this.process, caughtUpMs: this.#caughtUpMs, problemCount, problems };
  }

  report(): Summary {
    const lagSeconds = secondsSince(this.#caughtUpMs, this.clock);
    return { phase: this.#phase, lagSeconds, problemCount: this.#problems.size, ...this.counts };
  }

  /** Returns the reasons why the process is not ready. */
  findProblems(): string[] {
    if (this.#phase === "comparing") return ["The mirror has not caught up yet"];
    if (this.#phase !== "waiting") return [];
    return [
      this.#failures
        ? describeStreak(this.#failures, this.clock.monotonicMs())
        : "The mirror is starting",
    ];
  }
}

/** Stands for a relative path in the problem of its counter, which is separate from its own. */
export function counterKey(subpath: string): string {
  return `${subpath}/`;
}

export function secondsSince(timeMs: number | null, clock: Clock): number | null {
  return timeMs === null ? null : Math.max(0, clock.wallMs() - timeMs) / 1000;
}
