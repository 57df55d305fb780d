/** The loop of `client.changes`, and the snapshot that it may begin with. */
import { FROM_NOW, isZooKeeperPath, joinPath } from "../../wire/index.ts";
import type { Change } from "../../wire/index.ts";
import { changesRules } from "../argument-rules.ts";
import { checkOptions, is } from "../arguments.ts";
import type { Caller } from "../caller.ts";
import type { ChangesOptions, RequestOptions } from "../client-options.ts";
import type { AclAndStat, ChildrenAndStat, DataAndStat } from "../replies.ts";
import { checkPath } from "../transaction.ts";
import { walkSubtree } from "../walk-subtree.ts";
import { hasCode } from "../zk-error.ts";
import { ChangeSource, FOLLOW } from "./change-source.ts";

/** The changes that one transaction has made in a subtree. */
export interface ChangeSet {
  /** Pass it as `after` to resume from here. */
  readonly zxid: bigint;
  /** The identity of the ensemble's history; null until an Ensemble server has led. */
  readonly history: string | null;
  /** By the leader's clock, in ms since 1970. It is 0 for a snapshot and for `progressMs`. */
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

/** The nodes of a snapshot while it is read. */
interface PartialSnapshot {
  readonly nodes: Map<string, Extract<Change, { type: "create" }>>;
  hasHidden: boolean;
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
  { after, history = null, progressMs, signal }: ChangesOptions,
): AsyncGenerator<ChangeSet, void, undefined> {
  const options = signal === undefined ? {} : { signal };
  const from = { after: after ?? FROM_NOW, history };
  const source = new ChangeSource(reading.caller, reading.path, from, options);
  try {
    if (after === undefined) yield await readSnapshot(reading, source, options);
    for (let [reportedAtMs, hasHidden] = [-Infinity, false]; ;) {
      const batch = await source.pull();
      const sets = [...batch.txns];
      if (performance.now() - reportedAtMs >= (progressMs ?? NaN)) {
        reportedAtMs = performance.now();
        const isReported = sets.at(-1)?.zxid === batch.position;
        if (!isReported) sets.push({ zxid: batch.position, timeMs: 0, changes: [] });
      }
      hasHidden ||= batch.hasHidden;
      for (const set of sets) {
        signal?.throwIfAborted();
        yield { ...set, history: batch.history, isSnapshot: false, hasHidden };
      }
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
): Promise<ChangeSet> {
  await source.pull();
  const found: PartialSnapshot = { nodes: new Map(), hasHidden: false };
  const visit = (path: string): Promise<string[]> =>
    source.withRetry(() => readNode({ ...reading, path }, found, options));
  const { batchMax } = reading.caller;
  await Array.fromAsync(walkSubtree([reading.path], visit, { batchMax }), () => null);
  const endZxid = reading.caller.session.lastZxidSeen;
  for (;;) {
    const batch = await source.pull();
    for (const { changes } of batch.txns) for (const change of changes) replay(change, found);
    found.hasHidden ||= batch.hasHidden;
    if (batch.position >= endZxid) {
      const { nodes, hasHidden } = found;
      const changes = [...nodes.values()].sort((one, other) => (one.path < other.path ? -1 : 1));
      const { position: zxid, history } = batch;
      return { zxid, history, timeMs: 0, isSnapshot: true, hasHidden, changes };
    }
    await source.sleepAfter(batch);
  }
}

/** Returns the paths of its children. */
async function readNode(
  { client, caller, path }: ReadContext,
  found: PartialSnapshot,
  options: RequestOptions,
): Promise<string[]> {
  if (isZooKeeperPath(caller.chroot.toServer(path))) return [];
  try {
    const reads = [client.getData(path, options), client.getAcl(path, options)] as const;
    const [{ data, stat }, { acl }] = await Promise.all(reads);
    const { version, ephemeralOwner } = stat;
    found.nodes.set(path, { type: "create", path, data, version, acl, ephemeralOwner });
    if (stat.numChildren === 0) return [];
    return (await client.getChildren(path, options)).children.map((name) => joinPath(path, name));
  } catch (error) {
    found.hasHidden ||= hasCode(error, "noAuth");
    if (hasCode(error, "noNode", "noAuth")) return [];
    throw error;
  }
}

function replay(change: Change, { nodes }: PartialSnapshot): void {
  const node = nodes.get(change.path);
  if (change.type === "create") nodes.set(change.path, change);
  else if (change.type === "delete") nodes.delete(change.path);
  else if (node !== undefined) nodes.set(change.path, { ...node, ...change, type: "create" });
}
