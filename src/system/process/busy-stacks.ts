/** Samples the stack of the event loop to show what it does. This opens no debugger port. */
import type { Profiler } from "node:inspector";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";

/** A stack in which the event loop spent time. */
export interface BusyStack {
  /** The share of the sampled time, 0 to 1. */
  readonly share: number;
  /** Functions and their places in the source, the innermost first. */
  readonly frames: readonly string[];
}

const STACKS_MAX = 5;
const FRAMES_MAX = 8;
/** V8's names for the time outside of any function. */
const notFunctions = new Set(["(root)", "(idle)", "(program)"]);

/** The activity of the event loop while it was sampled. */
export interface LoopActivity {
  /** The share of the time in which the event loop was not idle, 0 to 1. */
  readonly busyShare: number;
  readonly stacks: readonly BusyStack[];
}

/** Samples the event loop for `durationMs`. */
export async function watchEventLoop(durationMs: number): Promise<LoopActivity> {
  const { Session } = await import("node:inspector/promises");
  const session = new Session();
  session.connect();
  try {
    await session.post("Profiler.enable");
    await session.post("Profiler.start");
    await sleep(durationMs);
    const { profile } = await session.post("Profiler.stop");
    return summariseProfile(profile.nodes);
  } finally {
    session.disconnect();
  }
}

/** Returns the innermost functions with the most samples, each with its callers. */
export function summariseProfile(nodes: readonly Profiler.ProfileNode[]): LoopActivity {
  const callers = new Map<number, Profiler.ProfileNode>();
  for (const node of nodes) for (const child of node.children ?? []) callers.set(child, node);
  // Leaves out the profiler's own code, which is sampled at the start.
  const found = nodes
    .map((node) => ({ node, hits: node.hitCount ?? 0, name: node.callFrame.functionName }))
    .filter(({ node, hits }) => hits > 0 && node.callFrame.url !== "node:inspector");
  const total = found.reduce((sum, { hits }) => sum + hits, 0);
  const idle = found.find(({ name }) => name === "(idle)")?.hits ?? 0;
  const stacks = found
    .filter(({ name }) => !notFunctions.has(name))
    .sort((a, b) => b.hits - a.hits)
    .slice(0, STACKS_MAX)
    .map(({ node, hits }) => ({ share: hits / total, frames: framesOf(node, callers) }));
  return { busyShare: total === 0 ? 0 : 1 - idle / total, stacks };
}

function framesOf(
  innermost: Profiler.ProfileNode,
  callers: ReadonlyMap<number, Profiler.ProfileNode>,
): string[] {
  const frames: string[] = [];
  let node: Profiler.ProfileNode | undefined = innermost;
  while (node !== undefined && frames.length < FRAMES_MAX) {
    if (!notFunctions.has(node.callFrame.functionName)) frames.push(formatFrame(node.callFrame));
    node = callers.get(node.id);
  }
  return frames;
}

function formatFrame({ functionName, url, lineNumber }: Profiler.ProfileNode["callFrame"]): string {
  const file = url.startsWith("file:") ? fileURLToPath(url) : url;
  const place = file === "" ? "" : ` (${file}:${lineNumber + 1})`;
  return `${functionName === "" ? "<anonymous>" : functionName}${place}`;
}
