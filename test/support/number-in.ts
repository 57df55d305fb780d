/** Reads a seed or a size that a slice of `.ci/slices.sh` gives to a test. */

/** Returns the positive whole number in the environment variable `name`. */
export function numberIn(name: string, fallback: number): number {
  const text = process.env[name] ?? String(fallback);
  if (/^[1-9]\d{0,14}$/u.test(text)) return Number(text);
  throw new RangeError(`Invalid ${name}: expected a positive whole number, found '${text}'`);
}
