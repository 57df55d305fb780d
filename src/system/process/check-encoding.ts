/** Refuses arguments and variables that are not UTF-8. Node.js has put U+FFFD for their bytes. */
import { isUtf8 } from "node:buffer";
import { readFileSync } from "node:fs";
import { EnsembleError } from "../../base/index.ts";
import { pathExists } from "../files/path-exists.ts";

const COMMAND_LINE = "/proc/self/cmdline";
const ENVIRONMENT = "/proc/self/environ";

/** @throws EnsembleError `usage`, which quotes no argument, because it may be a password. */
export function checkArguments(args: readonly string[]): void {
  const index = args.findIndex((arg) => arg.includes("\uFFFD"));
  if (index < 0 || process.platform === "win32") return;
  // Only the original bytes tell whether the character itself was meant.
  if (pathExists(COMMAND_LINE) && isUtf8(readFileSync(COMMAND_LINE))) return;
  const advice = "Convert it with iconv, or pass such bytes in a file";
  throw new EnsembleError("usage", `Argument ${index + 1} is not valid UTF-8. ${advice}`);
}

/**
 * Checks the variables of this process before a program inherits them.
 *
 * @throws EnsembleError `usage`, which quotes no value, because it may be a password.
 */
export function checkVariables(env: Readonly<Record<string, string | undefined>>): void {
  // `Object.keys` omits a variable whose name is not UTF-8.
  const name = Object.getOwnPropertyNames(env).find(
    (candidate) =>
      `${candidate}=${env[candidate] ?? ""}`.includes("\uFFFD") && !isIntact(candidate),
  );
  if (name === undefined) return;
  const problem = `The variable ${name} is not valid UTF-8, so the command would get other bytes`;
  const advice = "Unset it with 'env -u', convert it with iconv, or let the command set it";
  throw new EnsembleError("usage", `${problem}. ${advice}`);
}

/** Whether the original bytes of a variable are known to be UTF-8. */
function isIntact(name: string): boolean {
  if (process.platform === "win32") return true;
  if (!pathExists(ENVIRONMENT)) return false;
  return readFileSync(ENVIRONMENT, "latin1")
    .split("\0")
    .map((entry) => Buffer.from(entry, "latin1"))
    .every((entry) => isUtf8(entry) || !entry.toString().startsWith(`${name}=`));
}
