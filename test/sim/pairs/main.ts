/**
 * Compares each option on and off in each row of the covering array:
 *
 *     npm run sim:pairs -- [PATTERN] [--option NAME] [--seed 1] [--trace on|off] [--commit HASH]
 *
 * PATTERN is a regular expression for rows such as `stall/close`. `--seed` chooses another covering
 * array. `--trace` prints the logs of the first row and option. `--commit` tests the client and
 * server of that commit. Exits with 1 if an option costs more than its exceptions allow.
 */
import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { unpack } from "../../promises/support/unpack.ts";
import { projectRoot } from "../machine/substitution.ts";
import { compare, runRows } from "./compare.ts";
import { OPTION_NAMES } from "./options.ts";
import { coveringArray, nameOf, toggle } from "./rows.ts";
import { problemsOf } from "./verdict.ts";

const text = { type: "string" } as const;
const { values, positionals } = parseArgs({
  options: { option: text, seed: text, trace: text, commit: text },
  allowPositionals: true,
});
const { commit, ...flags } = values;
const seed = Number(flags.seed ?? 1);
if (!Number.isInteger(seed)) throw new Error("Expected an integer for --seed");
const pattern = new RegExp(positionals[0] ?? "", "u");
const rows = coveringArray(seed).filter((row) => pattern.test(nameOf(row)));
const options = OPTION_NAMES.filter((name) => name === (flags.option ?? name));
if (rows[0] === undefined) throw new Error("No row matches. Example: stall/close");
if (options[0] === undefined) throw new Error(`Expected an --option of ${OPTION_NAMES.join(", ")}`);

if (commit !== undefined) {
  process.exitCode = runAt(commit);
} else if (flags.trace === undefined) {
  const problems = (await compare(rows, options)).map((one) => problemsOf(one));
  for (const problem of problems.flat()) console.log(problem);
  const failed = problems.filter(({ length }) => length > 0).length;
  console.log(`${problems.length - failed} passed, ${failed} failed`);
  process.exitCode = failed === 0 ? 0 : 1;
} else {
  const isAsGiven = rows[0].on.includes(options[0]) === (flags.trace !== "off");
  const row = isAsGiven ? rows[0] : toggle(rows[0], options[0]);
  console.log(row, ...(await runRows([row], console.log)));
}

/** Runs this checkout's suite on the sources of a commit. Returns the exit code. */
function runAt(hash: string): number {
  const root = mkdtempSync(join(tmpdir(), "ensemble-pairs-"));
  try {
    unpack(hash, root);
    for (const folder of ["test/sim/pairs", "test/sim/machine"])
      cpSync(join(projectRoot, folder), join(root, folder), { recursive: true });
    const given = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
    const args = [join(root, "test/sim/pairs/main.ts"), ...positionals, ...given];
    return spawnSync(process.execPath, args, { stdio: "inherit" }).status ?? 1;
  } finally {
    rmSync(root, { recursive: true });
  }
}
