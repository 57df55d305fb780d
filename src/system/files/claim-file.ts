/**
 * Keeps other processes out of a directory where the kernel cannot lock files. Each process first
 * creates a claim file of its own, and then looks for the claims of others. If two processes do so
 * at the same moment, at least one of them sees the other.
 *
 * A claim consists only of its file name, so it is complete as soon as the file exists. No two
 * processes ever use the same name, so removing a stale claim never removes a new one.
 */
import { randomUUID } from "node:crypto";
import { readdirSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { isRunning, markOf } from "./process-mark.ts";

const INFIX = ".claim ";

/** A claim that this process holds. */
export interface Claim {
  release(): void;
}

/**
 * Claims `file` by creating another file, whose name begins with the name of `file`.
 * @returns the claim, or the mark of another process that has one.
 */
export function takeClaim(file: string): Claim | string {
  const own = `${file}${INFIX}${markOf(process.pid)} ${randomUUID()}`;
  const claim = { release: () => rmSync(own, { force: true }) };
  writeFileSync(own, "");
  const other = findClaim(file, path.basename(own));
  if (other !== null) claim.release();
  return other ?? claim;
}

/**
 * Returns the mark of a running process that has claimed `file`, and removes stale claims.
 * @param ownName the file name of a claim to skip.
 */
export function findClaim(file: string, ownName?: string): string | null {
  const folder = path.dirname(file);
  const prefix = `${path.basename(file)}${INFIX}`;
  for (const name of readdirSync(folder)) {
    if (!name.startsWith(prefix) || name === ownName) continue;
    const mark = name.slice(prefix.length, name.lastIndexOf(" "));
    if (isRunning(mark)) return mark;
    rmSync(path.join(folder, name), { force: true });
  }
  return null;
}
