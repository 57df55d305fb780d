/**
 * A subtree whose znodes were read at different times, and the replay that brings them all to one
 * zxid, as a server does with its own snapshots.
 */
import { ZkError, withStoredOwner, type EnsembleClient } from "../client/index.ts";
import { CHILD_COUNTER_MAX, type Change } from "../wire/index.ts";
import { subpathIn } from "./subtree-format.ts";
import { Column, SubtreeTable, parentSubpath } from "./subtree-table.ts";

/** How soon the feed reports a position that no change of the subtree has. */
const PROGRESS_MS = 10;

/** The owner of an ephemeral znode's row. A negative session id could be mistaken for a TTL. */
export const ANY_SESSION = 1n;

export class SubtreeDraft {
  /** A row's `cversion` is its counter, as it was at its `pzxid`. */
  readonly table = new SubtreeTable();
  /** 1 for each row whose znode exists. */
  readonly exists = new Column();
  /** The rows that may be from another time than the others. */
  readonly stale = new Set([this.table.intern("")]);
  /** False once a server has not told whether a znode is a container or has a TTL. */
  hasKinds = true;
  readonly #root: string;

  constructor(root: string) {
    this.#root = root;
  }

  /**
   * Applies the changes after `from`, up to `to`. All rows must have been read between the two.
   * Returns null if no row is stale then, or else why the feed did not have all changes.
   */
  async replay(client: EnsembleClient, from: bigint, to: bigint): Promise<string | null> {
    // The feed outlasts any outage, but a read ends with its session.
    const outage = new AbortController();
    const stopListening = client.onState((state) => {
      if (state === "expired") outage.abort(ZkError.withCode("sessionExpired", "follow changes"));
    });
    const options = { after: from, progressMs: PROGRESS_MS, signal: outage.signal };
    try {
      const feed = client.changes(this.#root, { ...options, ...withStoredOwner });
      for await (const { zxid, changes, hasHidden } of feed) {
        if (hasHidden) return "This client may not read some of the changes";
        if (zxid <= to) for (const change of changes) this.#apply(change, zxid);
        if (zxid < to) continue;
        this.stale.clear();
        return null;
      }
      return "The client is closed";
    } catch (error) {
      if (error instanceof ZkError) return error.message;
      throw error;
    } finally {
      stopListening();
    }
  }

  /** A znode that is missing here was deleted before it was read, so its changes do not matter. */
  #apply(change: Change, zxid: bigint): void {
    const { table, exists } = this;
    const subpath = subpathIn(this.#root, change.path) ?? "";
    if (change.type === "create") this.#create(subpath, change, zxid);
    const node = table.find(subpath);
    if (node === undefined || exists.get(node.row) === 0) return;
    this.stale.add(node.row);
    if ("acl" in change) node.aclIndex = table.acls.acquire(change.acl);
    if ("data" in change) {
      table.setData(node.row, change.data);
      node.version = change.version;
    }
    if (change.type === "delete") {
      table.setData(node.row, null);
      exists.set(node.row, 0);
    }
  }

  #create(subpath: string, change: Change & { type: "create" }, zxid: bigint): void {
    if (subpath !== "") {
      const parent = this.table.find(parentSubpath(subpath));
      if (parent === undefined) return;
      if (zxid > parent.pzxid) parent.cversion = Math.min(parent.cversion + 1, CHILD_COUNTER_MAX);
    }
    const { ephemeralOwner, storedOwner } = change;
    this.hasKinds &&= storedOwner !== undefined;
    const node = this.table.at(this.table.intern(subpath));
    // With a `pzxid` of 0, the children that the same transaction creates are counted too.
    node.setNew(ephemeralOwner === 0n ? (storedOwner ?? 0n) : ANY_SESSION, { zxid: 0n, timeMs: 0 });
    this.exists.set(node.row, 1);
  }
}
