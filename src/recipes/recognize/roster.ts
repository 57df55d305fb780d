/** Determines a recipe's holders and waiters, by the rules that its clients follow. */
import { joinPath } from "../../wire/index.ts";
import { READY } from "../double-barrier.ts";
import { inOrder, isReader, lockLayouts, orderOf } from "../locks/lock-layouts.ts";
import { queueLayouts, type QueueLayout } from "../queues/queue-layouts.ts";
import type { NodeReader, Shape } from "./shape.ts";

type RosterReader = Pick<NodeReader, "children" | "stat">;

/** Where the nodes of a recipe are. */
export type RecipeLocation = Omit<Shape, "path" | "doubt">;

/** Children of one node, in their order. */
export interface Lineup {
  readonly folder: string;
  readonly names: readonly string[];
}

export interface Roster {
  /** Holders, the leader, members, or the claims on a queue's items. */
  readonly active: Lineup;
  /** Contenders, or the items that nobody has claimed. */
  readonly waiting: Lineup;
  /** The path of a queue's oldest item, claimed or not. */
  readonly oldest?: string;
}

export async function readRoster(reader: RosterReader, shape: RecipeLocation): Promise<Roster> {
  const { kind, folder, sideFolder } = shape;
  const names = await reader.children(folder);
  const main = { folder, names };
  const side = {
    folder: sideFolder ?? folder,
    names: sideFolder === undefined ? [] : await reader.children(sideFolder),
  };
  switch (kind) {
    case "queue":
      return queueRoster(queueLayouts[shape.queueLayout ?? "curator"], main, side);
    case "semaphore":
      return semaphoreRoster(reader, shape, main, side);
    case "group":
      return { active: main, waiting: side };
    case "doubleBarrier":
      return { active: { folder, names: names.filter((name) => name !== READY) }, waiting: side };
    case "lock":
    case "readWriteLock":
    case "election":
    case "runOnce":
      return lockRoster(shape, names);
  }
}

function lockRoster({ folder, library }: RecipeLocation, children: readonly string[]): Roster {
  const names = inOrder(lockLayouts[library === "kazoo" ? "kazoo" : "curator"], children);
  // The readers before the first writer hold the lock together.
  const writerAt = names.findIndex((name) => !isReader(name));
  const holders = writerAt < 0 ? names.length : Math.max(1, writerAt);
  return {
    active: { folder, names: names.slice(0, holders) },
    waiting: { folder, names: names.slice(holders) },
  };
}

/** A client of Curator that has the semaphore's lock creates its permit before it may use it. */
async function semaphoreRoster(
  reader: RosterReader,
  { library }: RecipeLocation,
  permits: Lineup,
  turns: Lineup,
): Promise<Roster> {
  const waiting = { ...turns, names: inOrder(lockLayouts.curator, turns.names) };
  if (library === "kazoo") return { active: permits, waiting };
  const names = inOrder(lockLayouts.curator, permits.names);
  const [turn, permit] = await Promise.all([
    statOf(reader, turns.folder, waiting.names[0]),
    statOf(reader, permits.folder, names.at(-1)),
  ]);
  const isEarly =
    turn !== null && permit?.ephemeralOwner === turn.ephemeralOwner && permit.czxid > turn.czxid;
  return { active: { ...permits, names: isEarly ? names.slice(0, -1) : names }, waiting };
}

async function statOf(reader: RosterReader, folder: string, name: string | undefined) {
  return name === undefined ? null : reader.stat(joinPath(folder, name));
}

function queueRoster({ prefix }: QueueLayout, items: Lineup, claims: Lineup): Roster {
  const isItem = (name: string): boolean => name.startsWith(prefix);
  const claimed = new Set(claims.names.filter(isItem));
  const all = items.names.filter(isItem);
  // With priorities or delays, the oldest item need not be the first.
  const oldest = all.reduce(
    (one, next) => (orderOf(next) < orderOf(one) ? next : one),
    all[0] ?? "",
  );
  return {
    active: { ...claims, names: [...claimed] },
    waiting: { ...items, names: all.filter((name) => !claimed.has(name)) },
    ...(oldest !== "" && { oldest: joinPath(items.folder, oldest) }),
  };
}
