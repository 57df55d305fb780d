/** Measures one row: warms every side up, then loads them one at a time in alternating order. */
import { setTimeout as sleep } from "node:timers/promises";
import { inTime } from "../loads/in-time.ts";
import { serverCpuUsPerOp, type LoadResult } from "../loads/meter.ts";
import { formatCount, formatShort, sum } from "../numbers.ts";
import { readCompilerSeconds, readProcessUsage } from "../process-usage.ts";
import type { RowResult } from "../report.ts";
import type { RunOptions } from "../run-options.ts";
import type { Contender, Timing } from "./contender.ts";
import type { Row } from "./rows.ts";

/** Time for a load to connect, prepare and close. */
const LOAD_SLACK_MS = 120_000;
/** Time for the side that was just loaded to finish its background work. */
const PAUSE_MS = 200;
const WARM_UP_STEP_MS = { ours: 2000, other: 2000, apache: 2000, etcd: 1000, floor: 2000 };
/** V8's compiling threads also collect garbage, so they may never come to rest. */
const WARM_UP_MS_MAX = { ours: 12_000, other: 12_000, apache: 75_000, etcd: 0, floor: 6000 };
/** This long after its start, the guard no longer waits for a JVM. A cold one cannot fail it. */
const GUARD_PATIENCE_MS = 140_000;
/** A server is warm when its compilers take less than this share of its processor time. */
const COMPILER_SHARE_MAX = 0.05;

/** About the time of a side's warm-up in a row without a JVM's compiling, and of a round's setup. */
const SIDE_OVERHEAD_MS = 6000;
const ROUND_OVERHEAD_MS = 1000;

/** Returns the time after the start at which a JVM's warm-up ends, with so many rows left. */
export function jvmDeadlineMs(options: RunOptions, rowsLeft: number): number {
  const roundMs = (options.seconds + options.warmUpSeconds) * 1000 + ROUND_OVERHEAD_MS;
  const rowMs = options.sides.length * (options.rounds * roundMs + SIDE_OVERHEAD_MS);
  const patienceMs = options.guard === undefined ? Infinity : GUARD_PATIENCE_MS;
  return Math.min(patienceMs, options.minutes * 60_000 - rowsLeft * rowMs);
}

/** @param rowsLeft - the rows that the run still has to measure, with this one. */
export async function measureRow(
  row: Row,
  sides: readonly Contender[],
  options: RunOptions,
  rowsLeft = 1,
): Promise<RowResult> {
  const timing = { warmUpMs: options.warmUpSeconds * 1000, measureMs: options.seconds * 1000 };
  let isJvmCold = false;
  for (const side of sides) {
    const share =
      options.firstLoadSeconds === undefined
        ? await warmUp(side, row, jvmDeadlineMs(options, rowsLeft))
        : await loadFirst(side, row, options.firstLoadSeconds * 1000);
    isJvmCold ||= side.name === "apache" && !(share <= COMPILER_SHARE_MAX);
  }
  const series = sides.map(({ name }) => ({ side: name, rounds: new Array<LoadResult>() }));
  for (let round = 1; round <= options.rounds; round++) {
    for (const side of round % 2 === 1 ? sides : sides.toReversed()) {
      await sleep(PAUSE_MS);
      const result = await load(side, row, timing);
      series[sides.indexOf(side)]!.rounds.push(result);
      console.log(`  ${row.name}  round ${round}  ${side.name.padEnd(6)}  ${describe(result)}`);
    }
    if (options.guard?.passes({ row, series }) === true) break;
  }
  return { row, series, isJvmCold };
}

/** Loads a side for so long. Returns the share of its compilers in the last step. */
async function loadFirst(side: Contender, row: Row, ms: number): Promise<number> {
  const stepMs = Math.min(ms, WARM_UP_STEP_MS[side.name]);
  if (ms > stepMs) await load(side, row, { warmUpMs: 0, measureMs: ms - stepMs });
  return loadOneStep(side, row, stepMs);
}

/** Returns the share of the compilers in the side's processor time. */
async function loadOneStep(side: Contender, row: Row, measureMs: number): Promise<number> {
  const read = () => ({
    compiling: sum(side.serverPids.map(readCompilerSeconds)),
    all: sum(side.serverPids.map((pid) => readProcessUsage(pid).cpuSeconds)),
  });
  const before = read();
  await load(side, row, { warmUpMs: 0, measureMs });
  const after = read();
  return (after.compiling - before.compiling) / (after.all - before.all);
}

/** Loads a side for one step, and longer while it compiles. Returns the share of the last step. */
async function warmUp(side: Contender, row: Row, deadlineMs: number): Promise<number> {
  const startMs = performance.now();
  const endMs = Math.min(
    side.name === "apache" ? deadlineMs : Infinity,
    startMs + WARM_UP_MS_MAX[side.name],
  );
  let share: number;
  do {
    share = await loadOneStep(side, row, WARM_UP_STEP_MS[side.name]);
  } while (share > COMPILER_SHARE_MAX && performance.now() < endMs);
  if (side.name === "apache") {
    const seconds = formatCount((performance.now() - startMs) / 1000);
    console.log(
      `  ${row.name}  after ${seconds} s, compiling takes ${formatCount(share * 100)} % of the JVMs' CPU`,
    );
  }
  return share;
}

async function load(side: Contender, row: Row, timing: Timing): Promise<LoadResult> {
  try {
    const timeoutMs = timing.warmUpMs + timing.measureMs + LOAD_SLACK_MS;
    const result = await inTime("The result", side.load(row, timing), timeoutMs);
    if (result.errors > 0) throw new Error(`${result.errors} of ${result.ops} operations failed`);
    return result;
  } catch (cause) {
    throw new Error(`Cannot measure ${row.name} on ${side.name}: ${(cause as Error).message}`, {
      cause,
    });
  }
}

function describe(result: LoadResult): string {
  return [
    `${formatCount(result.opsPerSecond)} ops/s`,
    `servers ${formatShort(serverCpuUsPerOp(result))} µs`,
    `load ${formatShort((result.loadCpuSeconds / result.ops) * 1e6)} µs`,
    `p50 ${formatShort(result.p50Ms)} ms`,
    `p99 ${formatShort(result.p99Ms)} ms`,
    `p99.9 ${formatShort(result.p999Ms)} ms`,
    `others ${formatCount(result.othersCpuShare * 100)} %`,
  ].join("  ");
}
