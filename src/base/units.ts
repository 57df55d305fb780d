/** Formats counts, sizes and durations for people. */

/** Returns a whole number such as "183,000". */
export function formatCount(count: number): string {
  return Math.round(count).toLocaleString("en-US");
}

/** Returns "1 node" or "1,200 nodes". */
export function countOf(count: number, one: string, many = `${one}s`): string {
  return `${formatCount(count)} ${count === 1 ? one : many}`;
}

/** Returns a size such as "412 B" or "1.2 MB". */
export function formatBytes(bytes: number): string {
  const units = ["B", "kB", "MB", "GB", "TB"];
  const power = Math.min(units.length - 1, Math.floor(Math.log10(Math.max(1, bytes)) / 3));
  return `${formatShort(bytes / 1000 ** power)} ${units[power]!}`;
}

const UNITS_MS = [
  ["d", 86_400_000],
  ["h", 3_600_000],
  ["min", 60_000],
  ["s", 1000],
] as const;

/** Returns a duration such as "0.4 ms", "40 s" or "9 d". */
export function formatDuration(ms: number): string {
  const [unit, unitMs] = UNITS_MS.find(([, each]) => ms >= each) ?? ["ms", 1];
  return `${formatShort(ms / unitMs)} ${unit}`;
}

/** Keeps one decimal place below 10. */
function formatShort(value: number): string {
  return String(value < 10 ? Math.round(value * 10) / 10 : Math.round(value));
}

/** Formats a value, or returns "-" for an unknown one. */
export function orDash<Value>(value: Value | null, format: (value: Value) => string): string {
  return value === null ? "-" : format(value);
}
