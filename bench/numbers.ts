/**
 * Helpers for the numbers of the benchmarks: parsing options, summing up, and formatting for
 * people.
 */

/** Parses an option's number. @throws RangeError naming the option when not in `[min, max]`. */
export function parseNumber(option: string, text: string, min: number, max: number): number {
  const value = Number(text);
  if (text.trim() === "" || !(value >= min && value <= max)) {
    throw new RangeError(`Cannot read ${option}: "${text}" is not a number from ${min} to ${max}`);
  }
  return value;
}

/** Parses an option's whole number. @throws RangeError like {@link parseNumber}. */
export function parseCount(option: string, text: string, min: number, max: number): number {
  const value = parseNumber(option, text, min, max);
  if (!Number.isInteger(value))
    throw new RangeError(`Cannot read ${option}: "${text}" is not a whole number`);
  return value;
}

/** Returns the median: the mean of the middle two for an even count, NaN for no values. */
export function median(values: readonly number[]): number {
  const sorted = values.toSorted((left, right) => left - right);
  const middle = Math.floor(sorted.length / 2);
  const upper = sorted[middle] ?? NaN;
  return sorted.length % 2 === 1 ? upper : ((sorted[middle - 1] ?? NaN) + upper) / 2;
}

/** Returns the sum. */
export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

/** Formats a number with thousands separated, without decimals: "12,345". */
export function formatCount(value: number): string {
  return Math.round(value).toLocaleString("en-US");
}

/** Formats a number with three significant digits and no exponent: "0.0123", "4.56", "789". */
export function formatShort(value: number): string {
  return value >= 100 ? formatCount(value) : Number(value.toPrecision(3)).toString();
}

/** Formats bytes as mebibytes without decimals. */
export function formatMebibytes(bytes: number): string {
  return formatCount(bytes / (1024 * 1024));
}
