/** Runs `ensemble adopt` as a user does. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { ENTRY_POINT } from "../../support/entry-point.ts";

export async function runAdopt(...args: readonly string[]) {
  const child = spawn(process.execPath, [ENTRY_POINT, "adopt", ...args]);
  const ended = once(child, "close");
  const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr), ended]);
  const [, blocking = ""] = /^This blocks the import:\n((?: .*\n)*)/mu.exec(stderr) ?? [];
  const blockers = Array.from(blocking.matchAll(/^ {2}(\S+):/gmu), ([, about]) => about);
  return { status: child.exitCode, stdout, stderr, blockers };
}
