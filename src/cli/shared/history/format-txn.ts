/** Formats transactions: for people as one line each, for programs as one JSON object each. */
import { HIDDEN_CHARACTER } from "../../../base/index.ts";
import type { FilteredTxn } from "../../../backup/index.ts";
import { OpCode, formatHex, type Acl, type Txn } from "../../../wire/index.ts";
import { formatJsonLine } from "../output/json-line.ts";

const typeNames = new Map<number, string>(
  Object.entries(OpCode).map(([name, type]) => [type, name]),
);

/** `toISOString` costs as much as decoding a transaction, and a second has many of them. */
let lastSecond = { startMs: NaN, text: "" };

/** Converts a transaction to a plain object: ids in hexadecimal, `data` in base64 if wanted. */
export function describeTxn(
  { header, txn, digest, omitted = 0 }: FilteredTxn,
  withData: boolean,
): Record<string, unknown> {
  return {
    zxid: formatHex(header.zxid),
    time: timeText(header.timeMs),
    session: formatHex(header.clientId),
    cxid: header.cxid,
    ...describe(txn, withData),
    ...(omitted === 0 ? {} : { omitted }),
    ...(digest === null ? {} : { digest: formatHex(digest.treeDigest) }),
  };
}

/** Formats the result of `describeTxn` as a line of text. */
export function formatFields(fields: Record<string, unknown>): string {
  return Object.entries(fields)
    .map(([key, value]) => `${key}=${textOf(value)}`)
    .join(" ");
}

/** Formats a time as ISO 8601, or as the plain number if it is not a valid date. */
export function timeText(timeMs: number): string {
  if (!(Math.abs(timeMs) <= 8.64e15)) return String(timeMs);
  const wholeMs = Math.trunc(timeMs);
  const startMs = Math.floor(wholeMs / 1000) * 1000;
  if (startMs !== lastSecond.startMs) {
    lastSecond = { startMs, text: new Date(startMs).toISOString().slice(0, -"000Z".length) };
  }
  return `${lastSecond.text}${String(wholeMs - startMs).padStart(3, "0")}Z`;
}

function describe(txn: Txn, withData: boolean): Record<string, unknown> {
  const { type, ...fields } = txn;
  const entries = Object.entries(fields).map(([key, value]): [string, unknown] => {
    if (key === "data") return describeData(value as Buffer | null, withData);
    if (key === "acl") return ["acl", formatAcl(value as readonly Acl[] | null)];
    if (key === "txns") return ["txns", (value as Txn[]).map((part) => describe(part, withData))];
    return [key, value];
  });
  return { type: typeNames.get(type) ?? String(type), ...Object.fromEntries(entries) };
}

function describeData(data: Buffer | null, withData: boolean): [string, unknown] {
  if (!withData) return ["dataBytes", data?.length ?? 0];
  return ["data", data === null ? null : data.toString("base64")];
}

function formatAcl(acl: readonly Acl[] | null): string[] | null {
  return acl?.map(({ perms, id }) => `${id.scheme}:${id.id}:${perms}`) ?? null;
}

function textOf(value: unknown): string {
  const isPlain = typeof value === "string" && !/[\s"=\p{Cc}]/u.test(value);
  return isPlain && !HIDDEN_CHARACTER.test(value) ? value : formatJsonLine(value);
}
