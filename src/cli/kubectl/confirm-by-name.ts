/** Asks the user to confirm a change by typing the object's name. */
import { createInterface } from "node:readline";
import { EnsembleError } from "../../base/index.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";

/** @throws EnsembleError `refused` for any other answer. */
export async function confirmByName(
  kind: string,
  name: string,
  { stdin, stderr }: CommandDeps,
  signal: AbortSignal,
): Promise<void> {
  stderr.write(`Type the name of the ${kind} to continue: `);
  let answer = "";
  for await (const line of createInterface({ input: stdin, terminal: false, signal })) {
    answer = line.trim();
    break;
  }
  if (answer !== name) throw new EnsembleError("refused", `Expected '${name}'`);
}
