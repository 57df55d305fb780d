/** Reads a retention period: a duration that may also count months. */
import { parseDuration } from "./parse-time.ts";

/** The longest month, so that no backup expires early. */
const MONTH_DAYS = 31;

/** Returns a period such as `7d` or `6mo` in ms; undefined for any other text. */
export function parseRetention(text: string): number | undefined {
  const inDays = (_: string, count: string): string => `${Number(count) * MONTH_DAYS}d`;
  return parseDuration(text.replaceAll(/(?<!\d)(\d{1,4}) ?mo(?:nths?)?(?![a-z])/gu, inDays));
}

/**
 * Returns why a duration must not delete anything, or null. A bare `m` means minutes in most
 * programs, but months in restic and CloudNativePG. After hours or before seconds, it is clear.
 */
export function findAmbiguousUnit(setting: string, text = ""): string | null {
  const count = /(?<!\d|h ?)(\d+) ?m(?![a-z]| ?\d+ ?s)/iu.exec(text)?.[1];
  if (count === undefined) return null;
  const fix = `write ${count}mo for months, or ${count}min for minutes`;
  return `${setting} is '${text}', where 'm' is ambiguous: ${fix}`;
}
