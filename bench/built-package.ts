/**
 * Builds the package, so that benchmarks measure what is shipped: the compiled command, started
 * with the Node flags of its first line.
 */
import { existsSync, readFileSync } from "node:fs";
import path from "node:path";
import { fileURLToPath } from "node:url";
import { runCommand } from "../test/support/processes/run-command.ts";

const root = fileURLToPath(new URL("..", import.meta.url));

/** Long enough for a machine that is busy with other work. */
const BUILD_MS_MAX = 300_000;

/** The built command. */
export interface BuiltPackage {
  /** The major and minor version. The manual quotes it, and may not repeat the full one. */
  readonly series: string;
  readonly entryPoint: string;
  /** The Node flags in the first line of the command. */
  readonly nodeFlags: readonly string[];
}

/** Builds the package of a checkout. Rejects with the compiler's output if that fails. */
export async function buildPackage(checkout = root): Promise<BuiltPackage> {
  await runCommand("npm", ["run", "build"], { cwd: checkout, timeoutMs: BUILD_MS_MAX });
  return findBuiltPackage(checkout);
}

/** Returns the command of a checkout as it was last built. @throws Error if it never was. */
export function findBuiltPackage(checkout = root): BuiltPackage {
  const manifest = readFileSync(path.join(checkout, "package.json"), "utf8");
  const { bin, version } = JSON.parse(manifest) as { bin: { ensemble: string }; version: string };
  const entryPoint = path.resolve(checkout, bin.ensemble);
  if (!existsSync(entryPoint)) {
    throw new Error(`Cannot find ${entryPoint}: run "npm run build" in ${checkout}`);
  }
  const [firstLine = ""] = readFileSync(entryPoint, "utf8").split("\n", 1);
  const nodeFlags = firstLine.split(" ").filter((word) => word.startsWith("--"));
  return { series: version.split(".", 2).join("."), entryPoint, nodeFlags };
}
