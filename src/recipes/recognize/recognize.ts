/**
 * Recognises a recipe by the names of its nodes, with a few reads however many nodes it has. A
 * plain barrier and a counter are single nodes like any other, so they cannot be recognised.
 */
import { joinPath, baseName } from "../../wire/index.ts";
import { READY } from "../double-barrier.ts";
import { PARTY_MARK } from "../groups/group-layouts.ts";
import {
  SEQUENCE,
  isReader,
  latchLayout,
  lockLayouts,
  writeLayouts,
} from "../locks/lock-layouts.ts";
import { PERMIT_NAME, semaphoreLayouts } from "../locks/semaphore-layouts.ts";
import { CLAIMS_SUFFIX, isBookkeepingNode, queueLayouts } from "../queues/queue-layouts.ts";
import type { QueueLayoutName } from "../queues/queue-layouts.ts";
import { RUN_NODES, parseRun } from "../run-format.ts";
import type { NodeReader, Shape } from "./shape.ts";

/** A node with its sorted children. */
interface Listing {
  readonly reader: NodeReader;
  readonly path: string;
  readonly names: readonly string[];
}

const RANDOM_NAME = /^[\da-f]{8}(?:-?[\da-f]{4}){3}-?[\da-f]{12}$/u;

const lockShapes = [
  { layout: latchLayout, kind: "election", library: "Curator", doubt: null },
  { layout: writeLayouts.curator, kind: "readWriteLock", library: "Curator", doubt: null },
  {
    layout: lockLayouts.curator,
    kind: "lock",
    library: "Curator",
    doubt: "This may also be a Curator LeaderSelector election, with the holder as leader.",
  },
  {
    layout: lockLayouts.kazoo,
    kind: "lock",
    library: "kazoo",
    doubt: "This may also be a kazoo election, or a read-write lock without readers.",
  },
] as const;

/** Returns the recipe at `path`, whose sorted children are `names`; null if there is none. */
export async function recognize(
  reader: NodeReader,
  path: string,
  names: readonly string[],
): Promise<Shape | null> {
  // The lock of kazoo's semaphore lies beside it, and is no recipe of its own.
  if (path.endsWith(semaphoreLayouts.kazoo.turns(""))) return null;
  const listing = { reader, path, names };
  for (const rule of [asSemaphore, asLockingQueue, asRunOnce, asLock, asQueue, asGroup]) {
    const shape = await rule(listing);
    if (shape !== null) return shape;
  }
  return null;
}

/** True if a child of a recipe's path belongs to the recipe, so that no other can be below it. */
export function isPartOf({ kind, path, folder }: Shape, name: string): boolean {
  if (kind === "group") return false;
  return folder !== path || kind === "semaphore" || kind === "doubleBarrier" || SEQUENCE.test(name);
}

async function asSemaphore({ reader, path, names }: Listing): Promise<Shape | null> {
  const found = { kind: "semaphore", path, doubt: null } as const;
  const { curator, kazoo } = semaphoreLayouts;
  if (await reader.has(kazoo.turns(path))) {
    return { ...found, library: "kazoo", folder: path, sideFolder: kazoo.turns(path) };
  }
  const folder = curator.permits(path);
  const sideFolder = curator.turns(path);
  if (!consistsOf(names, folder, sideFolder)) return null;
  const [permit = ""] = await reader.children(folder);
  return PERMIT_NAME.test(permit) ? { ...found, library: "Curator", folder, sideFolder } : null;
}

async function asLockingQueue({ reader, path, names }: Listing): Promise<Shape | null> {
  const { folders, prefix } = queueLayouts.kazoo;
  if (!consistsOf(names, ...folders(path))) return null;
  const [item] = await reader.children(folders(path)[0]);
  const isQueue = item === undefined ? names.length === 2 : item.startsWith(prefix);
  return isQueue ? queueShape(path, "kazoo") : null;
}

async function asRunOnce({ reader, path, names }: Listing): Promise<Shape | null> {
  const record = joinPath(path, RUN_NODES.record);
  const folder = joinPath(path, RUN_NODES.lock);
  if (!consistsOf(names, record, folder)) return null;
  if (parseRun((await reader.data(record))?.toString() ?? "") === null) return null;
  return { kind: "runOnce", path, library: null, doubt: null, folder };
}

async function asLock({ reader, path, names }: Listing): Promise<Shape | null> {
  const first = names.find((name) => SEQUENCE.test(name));
  const found = lockShapes.find(({ layout }) => layout.names.test(first ?? ""));
  if (first === undefined || found === undefined) return null;
  if ((await reader.stat(joinPath(path, first)))?.ephemeralOwner === 0n) return null;
  const { kind, library, doubt } = found;
  const shape = { kind, library, doubt, path, folder: path };
  const hasReaders = shape.library === "kazoo" && names.some(isReader);
  return hasReaders ? { ...shape, kind: "readWriteLock", doubt: null } : shape;
}

async function asQueue({ reader, path, names }: Listing): Promise<Shape | null> {
  const first = names.find((name) => SEQUENCE.test(name));
  if (first === undefined) {
    // An empty queue is recognisable only by its claims path.
    const isQueue = names.length === 0 && (await reader.has(path + CLAIMS_SUFFIX));
    return isQueue ? { ...queueShape(path, "curator"), library: null } : null;
  }
  const layout = queueLayoutOf(first);
  if (layout === undefined) return null;
  // A claim has the name of its item, but is ephemeral. In a busy queue, either may be gone.
  const stat = await reader.stat(joinPath(path, first));
  const isClaim = stat === null ? path.endsWith(CLAIMS_SUFFIX) : stat.ephemeralOwner !== 0n;
  return isClaim ? null : queueShape(path, layout);
}

async function asGroup({ reader, path, names }: Listing): Promise<Shape | null> {
  const members = names.filter((name) => name !== READY);
  const samples = [...new Set([members[0], members.at(-1)])].flatMap((name) => name ?? []);
  const isClaim = (name: string): boolean => {
    return isBookkeepingNode(name) || (SEQUENCE.test(name) && !!queueLayoutOf(name));
  };
  if (samples.length === 0 || samples.some(isClaim)) return null;
  for (const name of samples) {
    const stat = await reader.stat(joinPath(path, name));
    if (stat === null || stat.ephemeralOwner === 0n) return null;
  }
  const group = { kind: "group", path, folder: path, library: null, doubt: null } as const;
  if (samples.every((name) => name.includes(PARTY_MARK))) return { ...group, library: "kazoo" };
  if (!samples.every((name) => RANDOM_NAME.test(name))) {
    return { ...group, doubt: "Any znode with ephemeral children looks like a group." };
  }
  if (members.length < names.length) return { ...group, kind: "doubleBarrier" };
  return { ...group, doubt: "This may also be a double barrier that is waiting for members." };
}

/** Returns the layout of a queue that keeps an item of this name directly below its path. */
function queueLayoutOf(name: string): QueueLayoutName | undefined {
  const layouts = ["curator", "curator-simple", "kazoo-simple"] as const;
  return layouts.find((layout) => name.startsWith(queueLayouts[layout].prefix));
}

function queueShape(path: string, queueLayout: QueueLayoutName): Shape {
  const [folder, sideFolder] = queueLayouts[queueLayout].folders(path);
  const library = queueLayout.startsWith("kazoo") ? "kazoo" : "Curator";
  return { kind: "queue", path, library, doubt: null, folder, sideFolder, queueLayout };
}

/** True if the children are the node `needed`, and perhaps the node `optional`. */
function consistsOf(names: readonly string[], needed: string, optional: string): boolean {
  const own = [baseName(needed), baseName(optional)];
  return names.every((name) => own.includes(name)) && names.includes(baseName(needed));
}
