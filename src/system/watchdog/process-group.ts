/** The process group of a command: the command, and all that it starts. */
import { readFileSync, readdirSync } from "node:fs";
import { constants } from "node:os";
import { errnoOf } from "../../base/index.ts";

/** The poll interval for a group that is being stopped. */
export const POLL_INTERVAL_MS = 20;

/** Sent only to the group leader: they would terminate a script's other processes. */
const LEADER_ONLY_SIGNALS: ReadonlySet<unknown> = new Set(["SIGUSR1", "SIGUSR2"]);

export class ProcessGroup {
  readonly #id: number;

  /** @param id the pid of the command, which leads the group. */
  constructor(id: number) {
    this.#id = id;
  }

  /** Sends a signal. "denied" means that all processes belong to other users. */
  signal(signal: NodeJS.Signals | 0): "sent" | "empty" | "denied" {
    try {
      process.kill(LEADER_ONLY_SIGNALS.has(signal) ? this.#id : -this.#id, signal);
      return "sent";
    } catch (error) {
      return errnoOf(error) === "ESRCH" ? "empty" : "denied";
    }
  }

  /** Whether no process of the group can run any more. */
  hasEnded(): boolean {
    if (this.signal(0) === "empty") return true;
    // Dead processes stay in the group until they are reaped, and many containers never do that.
    const members = membersOf(this.#id);
    if (members.length === 0 || members.some(({ isDead }) => !isDead)) return false;
    // A process that was forked during the search is not on the list.
    this.signal("SIGKILL");
    return true;
  }
}

/** Returns the exit code that shells give to a process that a signal has ended. */
export function exitCodeOfSignal(signal: NodeJS.Signals): number {
  return 128 + constants.signals[signal];
}

/** Returns the processes of a group that Linux shows; none on other systems. */
function membersOf(group: number): { readonly isDead: boolean }[] {
  const pids = unlessMissing(() => readdirSync("/proc"))?.filter((name) => /^\d+$/u.test(name));
  return (pids ?? []).flatMap((pid) => {
    const stat = unlessMissing(() => readFileSync(`/proc/${pid}/stat`, "utf8")) ?? "";
    // proc(5): state, parent and group follow the name, and the 18th field after it counts threads.
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    if (Number(fields[2]) !== group) return [];
    return { isDead: fields[0] === "Z" && fields[17] === "1" };
  });
}

function unlessMissing<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    // The process has just ended, or the system has no /proc.
    return undefined;
  }
}
