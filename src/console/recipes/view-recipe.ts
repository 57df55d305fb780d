/** Reads what a page shows of one recipe: only the nodes of the rows that it has room for. */
import {
  RUN_NODES,
  dueMsOf,
  isWriter,
  parseRun,
  queueLayouts,
  readRoster,
} from "../../recipes/index.ts";
import type { Lineup, NodeReader, Shape } from "../../recipes/index.ts";
import { formatHex, joinPath } from "../../wire/index.ts";
import type { RecipeEntries, RecipeEntry, RecipeView } from "../api/recipes.ts";
import { previewOf } from "../tree/node-value.ts";

export interface Rows {
  readonly from: number;
  readonly count: number;
}

export interface Viewing {
  readonly reader: NodeReader;
  readonly shape: Shape;
  readonly showsValues: boolean;
}

export interface Viewed {
  readonly view: RecipeView;
  /** True if a listed node was gone, and so is missing from the view. */
  readonly isOutdated: boolean;
}

export async function viewRecipe(
  viewing: Viewing,
  rows: { readonly active: Rows; readonly waiting: Rows },
): Promise<Viewed> {
  const { reader, shape } = viewing;
  const { path, kind, library, doubt } = shape;
  const roster = await readRoster(reader, shape);
  let isOutdated = false;
  const read = async ({ folder, names }: Lineup, wanted: Rows): Promise<RecipeEntries> => {
    const from = startOfPage(wanted, names.length);
    const shown = names.slice(from, from + wanted.count);
    const entries = await Promise.all(shown.map((name) => readEntry(viewing, folder, name)));
    isOutdated ||= entries.includes(null);
    return {
      total: names.length,
      from,
      rows: wanted.count,
      entries: entries.filter((entry) => entry !== null),
    };
  };
  const [active, waiting, oldest, run] = await Promise.all([
    read(roster.active, rows.active),
    read(roster.waiting, rows.waiting),
    roster.oldest === undefined ? null : reader.stat(roster.oldest),
    readRun(viewing),
  ]);
  const oldestMs = oldest?.ctimeMs ?? null;
  return { view: { path, kind, library, doubt, active, waiting, oldestMs, run }, isOutdated };
}

/** A list may have shrunk since its page was chosen. The last page is shown then. */
export function startOfPage({ from, count }: Rows, total: number): number {
  if (from < total) return from;
  return total === 0 || count === 0 ? 0 : Math.floor((total - 1) / count) * count;
}

async function readEntry(
  viewing: Viewing,
  folder: string,
  name: string,
): Promise<RecipeEntry | null> {
  const { reader, shape, showsValues } = viewing;
  const node = joinPath(folder, name);
  const stat = await reader.stat(node);
  if (stat === null) return null;
  // In a queue, use the item's node instead of the claim's.
  const path = shape.kind === "queue" ? joinPath(shape.folder, name) : node;
  const access = isWriter(name) ? "write" : "read";
  return {
    path,
    sinceMs: stat.ctimeMs,
    session: stat.ephemeralOwner === 0n ? null : formatHex(stat.ephemeralOwner),
    label: showsValues ? await readLabel(viewing, path) : null,
    access: shape.kind === "readWriteLock" ? access : null,
    dueMs: shape.kind === "queue" ? dueOf(name) : null,
  };
}

async function readLabel({ reader, shape }: Viewing, path: string): Promise<string | null> {
  const data = await reader.data(path);
  if (data === null) return null;
  const [message] = (shape.queueLayout && queueLayouts[shape.queueLayout].decode(data)) ?? [data];
  return message === undefined || message.length === 0 ? null : previewOf(message);
}

/** Anybody can name a node, so the number need not be a date. */
function dueOf(name: string): number | null {
  const dueMs = new Date(dueMsOf(name)).getTime();
  return dueMs > 0 ? dueMs : null;
}

async function readRun({ reader, shape, showsValues }: Viewing): Promise<RecipeView["run"]> {
  if (shape.kind !== "runOnce" || !showsValues) return null;
  const data = await reader.data(joinPath(shape.path, RUN_NODES.record));
  const run = parseRun(data?.toString() ?? "");
  return run && { id: run.id, startedAt: run.startedAt, exitCode: run.exitCode };
}
