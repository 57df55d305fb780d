/**
 * Keeps the tree's digest after every 128th transaction (ZooKeeper 3.9 `DataTree.digestLog`), to
 * compare servers: two servers with the same zxid must have the same digest. Only the newest
 * entries are kept.
 */
import type { DataTree } from "../../tree/index.ts";
import { zxidCounter } from "../../wire/index.ts";

/** The digest of the tree after the transaction `zxid`. */
export interface DigestRecord {
  readonly zxid: bigint;
  readonly digest: bigint;
}

const EVERY_TRANSACTIONS = 128;
const RECORDS_MAX = 1024;

export class DigestHistory {
  #records: DigestRecord[] = [];

  /** Records the digest of `tree` after the transaction `zxid`, if it is one of every 128. */
  applied(zxid: bigint, tree: DataTree): void {
    if (zxidCounter(zxid) % EVERY_TRANSACTIONS !== 0) return;
    this.#records.push({ zxid, digest: tree.digest });
    if (this.#records.length >= 2 * RECORDS_MAX) this.#records = this.#records.slice(-RECORDS_MAX);
  }

  /** Drops the entries, because the tree was replaced. */
  clear(): void {
    this.#records = [];
  }

  /** The newest entries, oldest first. */
  get records(): readonly DigestRecord[] {
    return this.#records.slice(-RECORDS_MAX);
  }
}
