/**
 * Exports the znodes of a deletion, each as it was just before the transaction that deleted it.
 * Others may write during a long deletion, so no single recovery point has them all.
 */
import { isNextZxid } from "../../storage/index.ts";
import { SubtreeTable, subpathIn, type Subtree } from "../../subtree/index.ts";
import { DigestCheck, NodeKind, type DataTree } from "../../tree/index.ts";
import { TxnView, formatHex, parentPath, type DecodedTxn } from "../../wire/index.ts";
import { BackupError } from "../backup-error.ts";
import { deletedNodes } from "./deleted-nodes.ts";
import type { DeletionSpan } from "./deletion-span.ts";
import { isWithin } from "./filter-txn.ts";
import type { History, TreeAt } from "./history.ts";

export interface DeletionTarget extends DeletionSpan {
  /** Whether to continue past gaps and digest mismatches. @default false */
  readonly isForced?: boolean;
}

/**
 * Returns what the session of the first transaction deleted at and below `path`, and the znodes
 * that connect it to `path`.
 *
 * @throws BackupError `not-found` if that is nothing; `gap`, `damaged`.
 */
export async function exportDeletion(
  history: History,
  path: string,
  target: DeletionTarget,
): Promise<Subtree & Pick<TreeAt, "warnings">> {
  const { first, last, isForced = false } = target;
  const span = `${formatHex(first)} to ${formatHex(last)}`;
  const before = await history.recoverBefore(first, isForced);
  const collector = new Collector(before.tree, path);
  const fault = await replay(history, before, last, (decoded) => collector.take(decoded));
  if (fault !== null && !isForced) {
    const advice = "Use --force to salvage what is readable";
    const message = `Cannot read the deletion from ${span}: ${fault.message}. ${advice}`;
    throw new BackupError(fault.code, message);
  }
  const { table, ephemeralCount, repeated } = collector.end();
  if (table.size === 0) {
    const found = `The session of ${formatHex(first)} deleted no persistent znode`;
    const hint = "'ensemble blame' lists the deletions";
    throw new BackupError("not-found", `${found} at or below '${path}' from ${span}: ${hint}`);
  }
  const { zxid, timeMs } = before;
  const warnings = [...before.warnings];
  if (fault !== null) warnings.push(`Data may be missing or wrong: ${fault.message}`);
  if (repeated !== undefined) {
    const kept = "The export has the last version of such znodes";
    const older = `The first is in the state before the deletion: --before ${formatHex(first)}`;
    warnings.push(`'${repeated}' was recreated and deleted again. ${kept}. ${older}`);
  }
  const header = { path, chroot: "", zxid, timeMs, source: history.title };
  return {
    ...header,
    isConsistent: before.isConsistent && fault === null,
    hasKinds: true,
    isPartial: true,
    ephemeralCount,
    nodes: await table.listSorted(() => true),
    warnings,
  };
}

/** Applies the transactions up to `last`, and shows each one first. Returns what was wrong. */
async function replay(
  history: History,
  { tree, zxid: after }: TreeAt,
  last: bigint,
  show: (decoded: DecodedTxn) => void,
): Promise<BackupError | null> {
  const check = new DigestCheck(tree);
  const view = new TxnView();
  const at: { zxid: bigint; hasSkipped?: boolean; wrongZxid?: bigint } = { zxid: after };
  const { gaps, damage } = await history.read({ after, upTo: last }, (decoded, payload) => {
    const { zxid } = decoded.header;
    if (zxid <= at.zxid) return true;
    at.hasSkipped ||= !isNextZxid(at.zxid, zxid);
    at.zxid = zxid;
    show(decoded);
    const txn = view.read(payload, 0, payload.length);
    check.expect(txn);
    tree.applyView(txn);
    if (check.accepts(txn) === false) at.wrongZxid ??= zxid;
    return true;
  });
  // Old versions of ZooKeeper skip zxids without a loss, and corruption may be elsewhere.
  const [loss] = at.hasSkipped === true || at.zxid !== last ? [...damage, ...gaps] : gaps;
  if (loss !== undefined) return new BackupError("gap", loss);
  if (at.wrongZxid !== undefined) {
    return new BackupError("damaged", `wrong digest after transaction ${formatHex(at.wrongZxid)}`);
  }
  if (at.zxid === last) return null;
  return new BackupError("not-found", `'${history.title}' has no transaction ${formatHex(last)}`);
}

/** Copies znodes out of a tree before they are deleted. */
class Collector {
  readonly #tree: DataTree;
  readonly #root: string;
  readonly #source: SubtreeTable;
  readonly #copies = new SubtreeTable();
  /** The copied znodes that the session has not deleted. They are copied again when they go. */
  readonly #parents = new Set<string>();
  #session: bigint | undefined;
  #ephemeralCount = 0;
  /** A znode that was deleted more than once. */
  #repeated: string | undefined;

  constructor(tree: DataTree, root: string) {
    this.#tree = tree;
    this.#root = root;
    this.#source = new SubtreeTable(tree, root);
  }

  /** Takes a transaction before it is applied. */
  take(decoded: DecodedTxn): void {
    const { clientId } = decoded.header;
    this.#session ??= clientId;
    const isOwn = clientId === this.#session;
    const isEphemeral = (path: string) => this.#tree.getNode(path)?.kind === NodeKind.ephemeral;
    for (const { path, kind } of deletedNodes(decoded, this.#root, isEphemeral)) {
      if (!isWithin(path, this.#root) || !(isOwn || this.#parents.has(path))) continue;
      if (kind === "ephemeral") this.#ephemeralCount += 1;
      if (kind !== "persistent") continue;
      const isParent = this.#parents.delete(path);
      if (!isParent && this.#isCopied(path)) this.#repeated ??= path;
      this.#copyParents(path);
      this.#copy(path);
    }
  }

  end(): { table: SubtreeTable; ephemeralCount: number; repeated: string | undefined } {
    for (const path of this.#parents) this.#copy(path);
    return { table: this.#copies, ephemeralCount: this.#ephemeralCount, repeated: this.#repeated };
  }

  #copyParents(path: string): void {
    const missing: string[] = [];
    for (let at = path; at !== this.#root;) {
      at = parentPath(at);
      if (this.#isCopied(at)) break;
      missing.push(at);
    }
    for (const parent of missing.reverse()) {
      this.#copy(parent);
      this.#parents.add(parent);
    }
  }

  #copy(path: string): void {
    const found = this.#tree.getNode(path);
    if (found === undefined) return;
    const node = this.#source.nodeAt(found.row);
    this.#copies.add(node);
    this.#copies.setData(this.#copies.intern(node.subpath), node.data);
  }

  #isCopied(path: string): boolean {
    return this.#copies.find(subpathIn(this.#root, path) ?? "") !== undefined;
  }
}
