/** Reads numbers and durations from the values of options. A wrong value is an error of usage. */
import { CommandError } from "./output/command-error.ts";

const unitsMs: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};

/** Returns a duration such as 30s in ms, or undefined for any other text. */
export function parseDuration(text: string): number | undefined {
  const [, count, unit = ""] = /^(\d{1,6})(ms|[smhd])$/u.exec(text) ?? [];
  const unitMs = unitsMs[unit];
  return unitMs === undefined ? undefined : Number(count) * unitMs;
}

/** Returns a duration such as 30s in ms. @throws CommandError `usage` */
export function readDuration(option: string, text: string): number {
  const durationMs = parseDuration(text);
  if (durationMs !== undefined) return durationMs;
  throw wrongValue(option, text, "a duration such as 7d, 12h or 30s");
}

/** Returns a positive number of milliseconds. @throws CommandError `usage` */
export function readMs(option: string, text: string): number {
  if (/^[1-9]\d{0,8}$/u.test(text)) return Number(text);
  throw wrongValue(option, text, "milliseconds");
}

/** @throws CommandError `usage` */
export function readCount(option: string, text: string): number {
  if (/^\d{1,15}$/u.test(text)) return Number(text);
  throw wrongValue(option, text, "a whole number");
}

export function wrongValue(option: string, text: string, expected: string): CommandError {
  return new CommandError("usage", `${option} is '${text}': expected ${expected}`);
}
