/**
 * Decides which transactions a filter lets through. A filter asks for changes. So a failed request
 * has no path and no type, and the end of a session counts as the deletion of its ephemeral nodes.
 */
import { OpCode, effectiveParts, type DecodedTxn, type SingleTxn } from "../../wire/index.ts";
import { opTraits, type ChangeType } from "../../wire/index.ts";

/** In ms since 1970. Both ends are included. */
export interface TimeRange {
  readonly since?: number;
  readonly until?: number;
}

/** The conditions that a transaction must meet. */
export interface TxnFilter extends TimeRange {
  readonly path?: string;
  readonly type?: readonly ChangeType[];
  readonly session?: bigint;
}

/** A transaction, without the operations or paths that a filter has not asked for. */
export interface FilteredTxn extends DecodedTxn {
  /** The number of operations or paths that are left out. @default 0 */
  readonly omitted?: number;
}

/** Whether the filter has any condition. */
export function isFiltering({ path, type, since, until, session }: TxnFilter): boolean {
  return [path, type, since, until, session].some((condition) => condition !== undefined);
}

/** Returns the part of a transaction that meets all conditions; null if there is none. */
export function filterTxn(decoded: DecodedTxn, filter: TxnFilter): FilteredTxn | null {
  const { header, txn } = decoded;
  const { since = -Infinity, until = Infinity, session = header.clientId } = filter;
  if (header.timeMs < since || header.timeMs > until || header.clientId !== session) return null;
  if (filter.path === undefined && filter.type === undefined) return decoded;
  const { path: root = "/", type: types } = filter;
  const isWanted = (type: ChangeType | undefined): boolean =>
    type !== undefined && (types?.includes(type) ?? true);
  if (txn.type === OpCode.closeSession) {
    if (filter.path === undefined && isWanted("closeSession")) return decoded;
    const all = txn.paths ?? [];
    const paths = all.filter((path) => isWithin(path, root));
    if (paths.length === 0 || !(isWanted("delete") || isWanted("closeSession"))) return null;
    return { ...decoded, txn: { ...txn, paths }, omitted: all.length - paths.length };
  }
  const txns = effectiveParts(txn).filter(
    (part) =>
      isWanted(changeTypeOf(part)) &&
      ("path" in part ? isWithin(part.path, root) : filter.path === undefined),
  );
  if (txns.length === 0) return null;
  if (txn.type !== OpCode.multi) return decoded;
  return { ...decoded, txn: { ...txn, txns }, omitted: txn.txns.length - txns.length };
}

/** Returns undefined for an operation that changes nothing. */
export function changeTypeOf({ type }: SingleTxn): ChangeType | undefined {
  return opTraits(type).change;
}

/** Whether `path` is `root` or a node below it. */
export function isWithin(path: string, root: string): boolean {
  return root === "/" || path === root || (path.startsWith(root) && path[root.length] === "/");
}
