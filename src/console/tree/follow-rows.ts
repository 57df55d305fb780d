/** Follows the rows of the tree that a page shows. */
import { ZkError, type EnsembleClient } from "../../client/index.ts";
import type { InputOf } from "../api/call.ts";
import type { Row, RowWindow, treeCalls } from "../api/tree.ts";
import type { Context } from "../handler.ts";
import { NodeWatcher, unlessDenied } from "./node-watcher.ts";
import { Listings } from "./listings.ts";
import { previewOf } from "./node-value.ts";
import { ExpandedTree, type RowPosition } from "./expanded-tree.ts";

/** How stale the children may be: of an expanded node, and of any other. */
const OPEN_AGE_MS_MAX = 1000;
const ROW_AGE_MS_MAX = 5000;
const PREVIEW_BYTES_MAX = 4096;

export function followRows(
  { open, selected, from, count }: InputOf<typeof treeCalls.followRows>,
  context: Context,
): AsyncIterable<RowWindow> {
  const listings = context.ensemble.part(Listings);
  const showsValues = context.caller.lacks.read === undefined;
  const list = async (watcher: NodeWatcher, client: EnsembleClient, path: string) => {
    const stat = await watcher.stat(path, OPEN_AGE_MS_MAX);
    if (stat === null || stat instanceof ZkError) return [];
    const names = await unlessDenied(listings.get(client, path, stat));
    return names instanceof ZkError ? [] : [[path, names] as const];
  };
  return NodeWatcher.follow(context, async (watcher, client) => {
    const listed = await Promise.all(open.map((path) => list(watcher, client, path)));
    const expanded = new ExpandedTree(new Map(listed.flat()));
    const { total } = expanded;
    const first = Math.max(0, Math.min(from, total - count));
    const places = Array.from({ length: Math.min(count, total) }, (_, at) => {
      return expanded.at(first + at);
    });
    const rows = await Promise.all(places.map((place) => readRow(watcher, place, showsValues)));
    return { total, from: first, rows, selected: expanded.indexOf(selected) };
  });
}

async function readRow(
  watcher: NodeWatcher,
  place: RowPosition,
  showsValue: boolean,
): Promise<Row> {
  const stat = await watcher.stat(place.path, ROW_AGE_MS_MAX);
  const empty = { ...place, children: 0, bytes: 0, isEphemeral: false, preview: null };
  if (stat === null) return { ...empty, problem: "deleted" };
  if (stat instanceof ZkError) return { ...empty, problem: "denied by ACL" };
  const { numChildren: children, dataLength: bytes, ephemeralOwner } = stat;
  const row = { ...empty, children, bytes, isEphemeral: ephemeralOwner !== 0n, problem: null };
  if (!showsValue || bytes === 0 || bytes > PREVIEW_BYTES_MAX) return row;
  const data = await watcher.data(place.path, stat);
  if (!(data instanceof ZkError)) return { ...row, preview: previewOf(data.bytes) };
  return { ...row, problem: data.code === "noNode" ? "deleted" : "denied by ACL" };
}
