/** The program that ages: a bundle, which starts quickly, with edits that are made from outside. */
import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import path from "node:path";
import { bundleProgram } from "../../support/runner/bundle-program.ts";

/** The zxid counter nears its end after so many transactions. */
const LATE_COUNTER = 20_000;

/** With its header and its place in the list, each of these arrays takes 100 bytes or a few more. */
const LEAK = "(globalThis.leaked ??= []).push(new Array(5).fill(0));";

/** Returns the entry point. With `hasLeak`, each session that opens costs 100 bytes for ever. */
export async function buildProgram(hasLeak: boolean): Promise<string> {
  const entry = await bundleProgram();
  edit(entry, /(?<=const ROLLOVER_THRESHOLD = )[^;]+/u, String(LATE_COUNTER));
  if (hasLeak) edit(entry, /(?=this\.globalSessions\.set\()/u, LEAK);
  return entry;
}

function edit(entry: string, find: RegExp, replace: string): void {
  const folder = path.dirname(entry);
  const files = readdirSync(folder).map((name) => path.join(folder, name));
  const [file, ...more] = files.filter((one) => find.test(readFileSync(one, "utf8")));
  if (file === undefined || more.length > 0) throw new Error(`Not in one file: ${find.source}`);
  writeFileSync(file, readFileSync(file, "utf8").replace(find, replace));
}
