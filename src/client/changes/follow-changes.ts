/** The loop of `client.changes`, and the snapshot that it may begin with. */
import { FROM_NOW, isZooKeeperPath, joinPath } from "../../wire/index.ts";
import type { Change } from "../../wire/index.ts";
import { changesRules } from "../argument-rules.ts";
import { checkOptions, is } from "../arguments.ts";
import type { Caller } from "../caller.ts";
import type { ChangesOptions, RequestOptions } from "../client-options.ts";
import type { AclAndStat, ChildrenAndStat, DataAndStat } from "../replies.ts";
import { wantsStoredOwner } from "../stored-owner.ts";
import { checkPath } from "../transaction.ts";
import { walkAll } from "../walk-subtree.ts";
import { hasCode } from "../zk-error.ts";
import { ChangeSource, FOLLOW } from "./change-source.ts";

/** The changes that one transaction has made in a subtree. */
export interface ChangeSet {
  /** Pass it as `after` to resume from here. */
  readonly zxid: bigint;
  /** The identity of the ensemble's history; null until an Ensemble server has led. */
  readonly history: string | null;
  /** By the leader's clock, in ms since 1970. It is 0 for a snapshot and without changes. */
  readonly timeMs: number;
  /** True if it creates the whole subtree as it was at `zxid`, parents first. */
  readonly isSnapshot: boolean;
  /** True if recent nodes or changes were omitted because this client may not read them. */
  readonly hasHidden: boolean;
  readonly changes: readonly Change[];
}

interface ReadingClient {
  getData(path: string, options: RequestOptions): Promise<DataAndStat>;
  getAcl(path: string, options: RequestOptions): Promise<AclAndStat>;
  getChildren(path: string, options: RequestOptions): Promise<ChildrenAndStat>;
}

/** A subtree, and what it is read with. */
interface ReadContext {
  readonly client: ReadingClient;
  readonly caller: Caller;
  readonly path: string;
}

/**
 * An internal option for huge subtrees: a function that receives a snapshot's changes as they are
 * read, to be joined by `combineChanges`. The snapshot's own list is then empty.
 */
export const snapshotSink = Symbol("snapshotSink");

type Sink = (change: Change) => void;

/** A listing counts as a visit for each so many children, so that few paths are in memory. */
const CHILDREN_PER_VISIT = 100;

/** A node to read, or with `numChildren`, a node to list. */
interface Step {
  readonly path: string;
  readonly numChildren?: number;
}

/** @throws ZkError `badArguments`, at once. */
export function followChanges(
  reading: ReadContext,
  options: ChangesOptions,
): AsyncGenerator<ChangeSet, void, undefined> {
  checkPath(FOLLOW, reading.path);
  // A `ChangeSet` calls its position `zxid`. Ignoring that key would silently yield a snapshot.
  const zxid = is.where("the option 'after' instead", () => false);
  checkOptions(FOLLOW, options, { ...changesRules, ...{ zxid } }, reading.path);
  return changeSets(reading, options);
}

async function* changeSets(
  reading: ReadContext,
  given: ChangesOptions & { readonly [snapshotSink]?: Sink },
): AsyncGenerator<ChangeSet, void, undefined> {
  const { after, history = null, progressMs, signal, [snapshotSink]: sink } = given;
  const options = signal === undefined ? {} : { signal };
  const from = { after: after ?? FROM_NOW, history, wantsOwners: wantsStoredOwner(given) };
  const source = new ChangeSource(reading.caller, reading.path, from, options);
  try {
    if (after === undefined) yield await readSnapshot(reading, source, options, sink);
    /** Whether the last entry had `hasHidden`. Further omissions then need no entry. */
    let isTold = false;
    for (let reportedAtMs = -Infinity, hasHidden = false; ;) {
      const batch = await source.pull();
      const sets = [...batch.txns];
      const mustTell = batch.hasHidden && sets.length === 0 && !isTold;
      if (mustTell || performance.now() - reportedAtMs >= (progressMs ?? NaN)) {
        reportedAtMs = performance.now();
        const isReported = sets.at(-1)?.zxid === batch.position;
        if (!isReported) sets.push({ zxid: batch.position, timeMs: 0, changes: [] });
      }
      hasHidden ||= batch.hasHidden;
      for (const set of sets) {
        signal?.throwIfAborted();
        yield { ...set, history: batch.history, isSnapshot: false, hasHidden };
      }
      if (sets.length > 0) isTold = hasHidden;
      hasHidden &&= sets.length === 0;
      await source.sleepAfter(batch, progressMs);
    }
  } catch (error) {
    signal?.throwIfAborted();
    if (!hasCode(error, "clientClosed")) throw error;
  } finally {
    source.close();
  }
}

/**
 * Reads the subtree while it changes, and then replays the changes of that time over it, as a
 * server does with its own snapshots. A node that they do not touch was the same throughout.
 */
async function readSnapshot(
  reading: ReadContext,
  source: ChangeSource,
  options: RequestOptions,
  sink: Sink | undefined,
): Promise<ChangeSet> {
  const nodes = new Map<string, Change>();
  sink ??= (change) => nodes.set(change.path, combineChanges(nodes.get(change.path), change));
  await source.pull();
  let hasHidden = await readNodes(reading, source, options, sink);
  const endZxid = reading.caller.session.lastZxidSeen;
  for (;;) {
    const batch = await source.pull();
    for (const { changes } of batch.txns) for (const change of changes) sink(change);
    hasHidden ||= batch.hasHidden;
    if (batch.position >= endZxid) {
      const changes = [...nodes.values()].filter(({ type }) => type === "create");
      changes.sort((one, other) => (one.path < other.path ? -1 : 1));
      const { position: zxid, history } = batch;
      return { zxid, history, timeMs: 0, isSnapshot: true, hasHidden, changes };
    }
    await source.sleepAfter(batch);
  }
}

/** Returns whether a node was omitted because this client may not read it. */
async function readNodes(
  { client, caller, path: root }: ReadContext,
  source: ChangeSource,
  options: RequestOptions,
  sink: Sink,
): Promise<boolean> {
  let hasHidden = false;
  const read = async (path: string): Promise<Step[]> => {
    if (isZooKeeperPath(caller.chroot.toServer(path))) return [];
    const reads = [client.getData(path, options), client.getAcl(path, options)] as const;
    const [{ data, stat }, { acl }] = await Promise.all(reads);
    const { version, ephemeralOwner, numChildren } = stat;
    sink({ type: "create", path, data, version, acl, ephemeralOwner });
    return numChildren === 0 ? [] : [{ path, numChildren }];
  };
  const list = async (path: string): Promise<Step[]> => {
    const { children } = await client.getChildren(path, options);
    return children.map((name) => ({ path: joinPath(path, name) }));
  };
  const visit = async ({ path, numChildren }: Step): Promise<Step[]> => {
    try {
      return await source.withRetry(() => (numChildren === undefined ? read(path) : list(path)));
    } catch (error) {
      hasHidden ||= hasCode(error, "noAuth");
      if (hasCode(error, "noNode", "noAuth")) return [];
      throw error;
    }
  };
  await walkAll([{ path: root }], visit, {
    order: "depthFirst",
    batchMax: caller.batchMax,
    weightOf: ({ numChildren = 1 }) => Math.ceil(numChildren / CHILDREN_PER_VISIT),
  });
  return hasHidden;
}

/** Returns the net effect of two changes of a node. The node exists if that is a `create`. */
export function combineChanges(older: Change | undefined, newer: Change): Change {
  if (older === undefined || newer.type === "create" || newer.type === "delete") return newer;
  return { ...older, ...newer, type: older.type } as Change;
}
