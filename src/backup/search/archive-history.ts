/** The history that an archive has. */
import { decodeTxn, formatHex } from "../../wire/index.ts";
import { UnusableObject, type ArchiveReader } from "../archive/archive-reader.ts";
import { findProblems } from "../archive/find-problems.ts";
import { isKeyMissing } from "../archive/log-content.ts";
import { visitNodes } from "../archive/read-base.ts";
import { readTransactions } from "../archive/read-history.ts";
import { chainFrom, findGaps, findRanges, usableBases } from "../archive/recovery-ranges.ts";
import type { RecoveryPoint } from "../names/recovery-point.ts";
import { rebuildTreeAt } from "../point-in-time/read-tree.ts";
import type { History, HistoryFaults, HistoryPart, HistorySnapshot } from "./history.ts";
import type { Span, TreeAt, TxnVisitor } from "./history.ts";

export class ArchiveHistory implements History {
  readonly title: string;
  readonly #reader: ArchiveReader;

  constructor(reader: ArchiveReader) {
    this.title = reader.store.title;
    this.#reader = reader;
  }

  async listParts(): Promise<HistoryPart[]> {
    return chainFrom(this.#reader.archive, 0n, true).map((segment) => {
      const { previous, first, last, old, bytes } = segment;
      const times = [first, last, ...(old?.turns ?? [])].map(({ timeMs }) => timeMs);
      const fromMs = Math.min(...times);
      const toMs = Math.max(...times);
      return { after: previous, upTo: last.zxid, fromMs, toMs, bytes };
    });
  }

  async listSnapshots(): Promise<HistorySnapshot[]> {
    const { store, archive } = this.#reader;
    return usableBases(archive).map((base) => ({
      zxid: base.zxid,
      bytes: base.snapshot.bytes,
      visit: (node) =>
        visitNodes(store, base, node).then(
          () => true,
          (error: unknown) => {
            if (error instanceof UnusableObject) return false;
            throw error;
          },
        ),
    }));
  }

  async read(span: Span, visit: TxnVisitor): Promise<HistoryFaults> {
    const { after, upTo } = span;
    for await (const { payload } of readTransactions(this.#reader, after, upTo)) {
      const decoded = decodeTxn(payload);
      if (decoded.header.zxid > (upTo ?? Infinity)) break;
      if ((await visit(decoded, payload)) === false) break;
    }
    const { archive } = this.#reader;
    const locked = [...archive.damage.values()].find(({ error }) => isKeyMissing(error));
    if (locked !== undefined) throw locked.error;
    const gaps = findGaps(findRanges(archive), 0n)
      .filter(({ from, to }) => to.zxid > after && from.zxid < (upTo ?? Infinity))
      .map(({ from, to }) => `The archive has a gap between ${describe(from)} and ${describe(to)}`);
    return { gaps, damage: findProblems(archive) };
  }

  canRecoverBefore(zxid: bigint): boolean {
    const ranges = findRanges(this.#reader.archive);
    return ranges.some(({ from, to }) => from.zxid < zxid && zxid <= to.zxid);
  }

  async recoverBefore(zxid: bigint, isForced: boolean): Promise<TreeAt> {
    const rebuilt = await rebuildTreeAt(this.#reader, { kind: "before", zxid, isForced });
    return { ...rebuilt, isConsistent: rebuilt.isWhole };
  }
}

function describe({ zxid, timeMs }: RecoveryPoint): string {
  return `${new Date(timeMs).toISOString()} (${formatHex(zxid)})`;
}
