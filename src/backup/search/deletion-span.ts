/** Names a deletion by its first and last transaction, as `export --deletion` takes it. */
import { formatHex } from "../../wire/index.ts";

export interface DeletionSpan {
  readonly first: bigint;
  readonly last: bigint;
}

export function formatSpan({ first, last }: DeletionSpan): string {
  return first === last ? formatHex(first) : `${formatHex(first)}-${formatHex(last)}`;
}

/** Returns null unless the text is one zxid, or two in ascending order. */
export function parseSpan(text: string): DeletionSpan | null {
  const [, from, to = from] = /^(0x[0-9a-f]{1,16})(?:-(0x[0-9a-f]{1,16}))?$/iu.exec(text) ?? [];
  if (from === undefined || to === undefined) return null;
  const span = { first: BigInt(from), last: BigInt(to) };
  return span.first <= span.last ? span : null;
}
