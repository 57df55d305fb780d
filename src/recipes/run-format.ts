/** The nodes of `ensemble run-once`: a lock, and beside it the record of the last run as JSON. */
import { parseRecord } from "../base/index.ts";

/** The names of the two children of the path. */
export const RUN_NODES = { lock: "lock", record: "result" } as const;

/** One run. Times are in ISO 8601, by the runner's clock. */
export interface Run {
  readonly id: string;
  readonly token: string;
  readonly startedAt: string;
  /** Both are null until the command has ended. */
  readonly endedAt: string | null;
  readonly exitCode: number | null;
}

/** Returns null for a text that is no record. */
export function parseRun(text: string): Run | null {
  const { id, token, startedAt, endedAt, exitCode } = parseRecord(text);
  if (typeof id !== "string" || typeof token !== "string" || !isTime(startedAt)) return null;
  const start = { id, token, startedAt };
  if (endedAt === null && exitCode === null) return { ...start, endedAt, exitCode };
  return isTime(endedAt) && isExitCode(exitCode) ? { ...start, endedAt, exitCode } : null;
}

function isTime(value: unknown): value is string {
  return typeof value === "string" && /^[\d-]+T[\d:.]+Z$/u.test(value);
}

function isExitCode(value: unknown): value is number {
  return typeof value === "number" && Number.isInteger(value) && value >= 0 && value <= 255;
}
