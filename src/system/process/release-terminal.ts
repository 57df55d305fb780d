/**
 * At its exit, Node.js resets a terminal to the modes that it found at its start. That undoes what
 * other programs have set meanwhile, such as the raw mode of `less`. It skips closed descriptors.
 */
import { closeSync } from "node:fs";
import { isatty } from "node:tty";

/** Call it just before an orderly exit, when this process has ended its own raw mode. */
export function releaseTerminal(): void {
  for (const descriptor of [0, 1, 2]) if (isatty(descriptor)) closeSync(descriptor);
}
