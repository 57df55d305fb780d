/** The encoding of values in DER (X.690), for Kerberos and for certificates. */

/** Returns one value: its tag, its length, and `parts` as its content. */
export function encodeDer(tag: number, ...parts: readonly Buffer[]): Buffer {
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  const digits: number[] = [];
  for (let rest = length; rest > 0; rest >>>= 8) digits.unshift(rest & 0xff);
  const head = length < 0x80 ? [tag, length] : [tag, 0x80 + digits.length, ...digits];
  return Buffer.concat([Buffer.from(head), ...parts]);
}

/** Returns a time in whole seconds, such as `20260131235959Z`. */
export function formatDerTime(ms: number): string {
  return new Date(ms).toISOString().replaceAll(/[-:T]|\.\d+/gu, "");
}
