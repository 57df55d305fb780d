/**
 * Identifies a process by a mark that stays unique after the process has ended. The mark consists
 * of the process id and, if the system shows it, the start time, because the system reuses ids.
 */
import { readFileSync } from "node:fs";
import { errnoOf } from "../../base/index.ts";

/** Returns "<pid> <start time>", or only the id where the system does not show start times. */
export function markOf(pid: number): string {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    // The command's name, in parentheses, may contain spaces; the start time is field 22.
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    return `${pid} ${fields[19] ?? ""}`;
  } catch {
    return `${pid}`;
  }
}

/** Returns the process id in a mark, or null for any other text. */
export function pidOf(mark: string): number | null {
  const pid = /^([1-9][0-9]{0,9})(?: |$)/u.exec(mark)?.[1];
  return pid === undefined ? null : Number(pid);
}

/** Whether the process of a mark runs, as far as this container can see. */
export function isRunning(mark: string): boolean {
  const pid = pidOf(mark);
  if (pid === null) return false;
  try {
    process.kill(pid, 0);
  } catch (error) {
    // The process exists, but belongs to another user, so this one may not signal it.
    if (errnoOf(error) !== "EPERM") return false;
  }
  return markOf(pid) === mark;
}
