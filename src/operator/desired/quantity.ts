/**
 * Amounts of bytes as Kubernetes writes them: "10Gi", "0.5Ti", "1e9" or "1500m". They are only good
 * for comparisons, because amounts above 2^53 bytes are rounded. (The corresponding function of
 * `@kubernetes/client-node` cannot read fractions such as "1.5Gi".)
 */

const PATTERN = /^([+-]?[0-9.]+(?:[eE][+-]?[0-9]+)?)(m|k|Ki|[MGTPE]i?)?$/u;

const FACTORS: Readonly<Record<string, number>> = {
  m: 1e-3,
  k: 1e3,
  M: 1e6,
  G: 1e9,
  T: 1e12,
  P: 1e15,
  E: 1e18,
  Ki: 2 ** 10,
  Mi: 2 ** 20,
  Gi: 2 ** 30,
  Ti: 2 ** 40,
  Pi: 2 ** 50,
  Ei: 2 ** 60,
};

/** Whether `left` is less than `right`, in whole bytes; false if one of them cannot be read. */
export function isLess(left: string, right: string): boolean {
  return bytesOf(left) < bytesOf(right);
}

/** Returns whole bytes, rounded up as Kubernetes does; NaN if the text is no quantity. */
export function bytesOf(quantity: string): number {
  return Math.ceil(amountOf(quantity));
}

/** Returns what is expected instead of a quantity that counts fractions of a byte, or null. */
export function findBytesProblem(quantity: string): string | null {
  const [, number = "", suffix] = PATTERN.exec(quantity) ?? [];
  // Kubernetes itself prints a fraction of a larger unit in this way: 1.2Gi as 1288490188800m.
  if (suffix === "m" && amountOf(quantity) < 2 ** 10)
    return `${number}M or ${number}Mi, because m means thousandths of a byte`;
  const isWhole = suffix !== undefined || Number.isInteger(Number(number));
  return isWhole ? null : "whole bytes, or a unit such as Mi";
}

/** Returns thousandths, the precision of resources; NaN if the text is no quantity. */
export function millisOf(quantity: string): number {
  return Math.round(amountOf(quantity) * 1000);
}

function amountOf(quantity: string): number {
  const [, number = "", suffix] = PATTERN.exec(quantity) ?? [];
  if (number === "") return Number.NaN;
  return Number(number) * (suffix === undefined ? 1 : FACTORS[suffix]!);
}
