/** Names of the znodes that imports, copies, moves and mirrors create only to delete them again. */
import { randomUUID } from "node:crypto";
import { baseName } from "../wire/index.ts";

/** Exists only within a transaction, to raise its parent's counter. */
export const COUNTER_NAME = ".n";

const PIN_NAME = /^\.mv-[0-9a-f]{8}$/u;

/** Returns a name for the ephemeral children that keep the leaves of a move from being deleted. */
export function newPinName(): string {
  return `.mv-${randomUUID().slice(0, 8)}`;
}

/** Whether a path has one of these names, so that its deletion loses no user's data. */
export function isTemporaryPath(path: string): boolean {
  const name = baseName(path);
  return name === COUNTER_NAME || PIN_NAME.test(name);
}
