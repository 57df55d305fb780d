/**
 * Reads the processor time and resident memory that a process has used so far, from Linux's
 * `/proc`. The difference of two readings is the cost of the work between them. Processor time is
 * counted in clock ticks of 10 ms on all usual kernels, so the measured work should take seconds.
 */
import { execFileSync } from "node:child_process";
import { readFileSync, readdirSync } from "node:fs";
import { sum } from "./numbers.ts";

/** Totals of one process. */
export interface ProcessUsage {
  readonly pid: number;
  /** User and system time of all its threads since it started. */
  readonly cpuSeconds: number;
  /** Resident memory now. */
  readonly rssBytes: number;
  /** The highest resident memory since it started. */
  readonly rssPeakBytes: number;
}

let ticksPerSecond: number | undefined;

/** Reads the totals of process `pid`. @throws Error when there is no such process. */
export function readProcessUsage(pid: number): ProcessUsage {
  const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  return {
    pid,
    cpuSeconds: parseCpuTicks(stat) / clockTicksPerSecond(),
    rssBytes: parseStatusBytes(status, "VmRSS"),
    rssPeakBytes: parseStatusBytes(status, "VmHWM"),
  };
}

/** Returns the CPU time of this process's children that have exited: cutime + cstime. */
export function readEndedChildrenSeconds(): number {
  const fields = fieldsOf(readFileSync("/proc/self/stat", "utf8"));
  return (Number(fields[13]) + Number(fields[14])) / clockTicksPerSecond();
}

/** Returns the processor time of the threads that compile in a JVM or in V8; else 0. */
export function readCompilerSeconds(pid: number): number {
  const compilers = readThreadFiles(pid, "stat").filter((stat) =>
    /\((C[12] Compiler|V8Worker)/.test(stat),
  );
  return sum(compilers.map(parseCpuTicks)) / clockTicksPerSecond();
}

/** Returns the processor time of the threads that exist now, more finely than in clock ticks. */
export function readLiveThreadSeconds(pid: number): number {
  return sum(readThreadFiles(pid, "schedstat").map((text) => parseInt(text, 10))) / 1e9;
}

/** Returns true if a thread can run, or waits for the disk. */
export function isAnyThreadBusy(pid: number): boolean {
  return readThreadFiles(pid, "stat").some((stat) => /\) [RD] /u.test(stat));
}

function readThreadFiles(pid: number, name: string): string[] {
  return readdirSync(`/proc/${pid}/task`).flatMap((thread) => {
    try {
      return readFileSync(`/proc/${pid}/task/${thread}/${name}`, "utf8");
    } catch (error) {
      // Any thread but the main one may have ended since the listing.
      if (Number(thread) === pid) throw error;
      return [];
    }
  });
}

/**
 * Returns the seconds of processor time that all processes and the kernel have used since the
 * machine started.
 */
export function readMachineBusySeconds(): number {
  return parseBusyTicks(readFileSync("/proc/stat", "utf8")) / clockTicksPerSecond();
}

/** Returns the ticks in which a core was not idle, from the first line of `/proc/stat`. */
export function parseBusyTicks(stat: string): number {
  const [line = ""] = stat.split("\n");
  // user nice system idle iowait irq softirq steal; guest time is part of user time already.
  const fields = line.trim().split(/\s+/).slice(1, 9).map(Number);
  return fields.reduce((busy, ticks, at) => (at === 3 || at === 4 ? busy : busy + ticks), 0);
}

/** Returns utime + stime in clock ticks, from the text of `/proc/<pid>/stat`. */
export function parseCpuTicks(stat: string): number {
  const fields = fieldsOf(stat);
  return Number(fields[11]) + Number(fields[12]);
}

function fieldsOf(stat: string): string[] {
  // The second field, the command in parentheses, may hold spaces and parentheses itself.
  return stat.slice(stat.lastIndexOf(")") + 2).split(" ");
}

/** Returns the bytes of a `kB` line of `/proc/<pid>/status`, or 0 if the line is missing. */
export function parseStatusBytes(status: string, key: "VmRSS" | "VmHWM"): number {
  const match = new RegExp(`^${key}:\\s+(\\d+) kB$`, "m").exec(status);
  return Number(match?.[1] ?? 0) * 1024;
}

function clockTicksPerSecond(): number {
  ticksPerSecond ??= Number(execFileSync("getconf", ["CLK_TCK"], { encoding: "utf8" }).trim());
  return ticksPerSecond;
}
