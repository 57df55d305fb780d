/**
 * At its exit, Node.js resets a terminal's modes and a pipe's `O_NONBLOCK` to what it found at its
 * start. That undoes what other programs have set meanwhile, such as the raw mode of `less`. It
 * skips closed descriptors.
 */
import { closeSync, constants, readFileSync } from "node:fs";
import { isatty } from "node:tty";

/** Call it last in an orderly exit, when this process has ended its own raw mode. */
export function releaseStreams(): void {
  for (const descriptor of [0, 1, 2]) {
    // A preloaded module may have set `O_NONBLOCK`, and Node.js must undo that.
    if (isatty(descriptor) || isBlocking(descriptor)) closeSync(descriptor);
  }
}

/** False if the system does not tell, as without Linux's /proc. */
function isBlocking(descriptor: number): boolean {
  try {
    const info = readFileSync(`/proc/self/fdinfo/${descriptor}`, "utf8");
    const flags = /^flags:\s*(\d+)/mu.exec(info)?.[1];
    return flags !== undefined && (Number.parseInt(flags, 8) & constants.O_NONBLOCK) === 0;
  } catch {
    return false;
  }
}
