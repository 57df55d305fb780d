/** The rate of failed requests, as `top` and the console show it. */
import { formatCount, orDash } from "./units.ts";

interface ErrorRates {
  readonly errors: number | null;
  /** The most frequent first. */
  readonly errorCodes: Readonly<Record<string, number>>;
}

export function formatErrors({ errors, errorCodes }: ErrorRates): string {
  return [orDash(errors, formatCount), ...Object.keys(errorCodes).slice(0, 1)].join(" ");
}
