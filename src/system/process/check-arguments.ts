/** Refuses arguments that are not UTF-8. Node.js has replaced their bytes with U+FFFD. */
import { isUtf8 } from "node:buffer";
import { EnsembleError } from "../../base/index.ts";
import { pathExists } from "../files/path-exists.ts";
import { readUserBytes } from "../files/user-files.ts";

const COMMAND_LINE = "/proc/self/cmdline";

/** @throws EnsembleError `usage`, which quotes no argument, because it may be a password. */
export function checkArguments(args: readonly string[]): void {
  const index = args.findIndex((arg) => arg.includes("\uFFFD"));
  if (index < 0 || process.platform === "win32") return;
  // Only the original bytes tell whether the character itself was meant.
  if (pathExists(COMMAND_LINE) && isUtf8(readUserBytes(COMMAND_LINE))) return;
  const advice = "Convert it with iconv, or pass such bytes in a file";
  throw new EnsembleError("usage", `Argument ${index + 1} is not valid UTF-8. ${advice}`);
}
