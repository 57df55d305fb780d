/** Names of the znodes that imports, copies, moves and mirrors create only to delete them again. */
import { randomUUID } from "node:crypto";
import { baseName } from "../wire/index.ts";

const TEMPORARY_NAME = /^\.(?:n\d*|mv-[0-9a-f]{8})$/u;

/**
 * Returns the name of a child that exists only within a transaction, to raise its parent's counter.
 * It is short, because a tenant's quota counts it.
 *
 * @param takenCount how many of the earlier names belong to real children.
 */
export function counterName(takenCount = 0): string {
  return takenCount === 0 ? ".n" : `.n${takenCount}`;
}

/** Returns a name for the ephemeral children that keep the leaves of a move from being deleted. */
export function newPinName(): string {
  return `.mv-${randomUUID().slice(0, 8)}`;
}

/** Whether a path has one of these names, so that its deletion loses no user's data. */
export function isTemporaryPath(path: string): boolean {
  return TEMPORARY_NAME.test(baseName(path));
}
