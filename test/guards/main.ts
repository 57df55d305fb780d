/**
 * Removes each guard in turn, and fails unless its test notices.
 *
 *     node test/guards/main.ts [--check] [--shard K/N] [TABLE | TABLE:LINE | PATH]...
 */
import { existsSync, readFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { MutantRunner } from "./mutant-runner.ts";
import { escapePattern, mutate, readMutants, type Mutant } from "./mutants.ts";

const { values, positionals } = parseArgs({
  options: {
    check: { type: "boolean", default: false },
    shard: { type: "string", default: "1/1" },
  },
  allowPositionals: true,
});
const isSelected = ({ id, file, test }: Mutant): boolean =>
  positionals.length === 0 ||
  positionals.some(
    (word) => `${id}:`.startsWith(`${word}:`) || file.startsWith(word) || test === word,
  );
const [shard = 0, shards = 0] = values.shard.split("/").map(Number);
if (!(shard >= 1 && shard <= shards)) throw new RangeError("Expected --shard K/N, such as 1/3");
const mutants = readMutants()
  .filter(isSelected)
  .filter((_, index) => index % shards === shard - 1);
const runner = values.check ? null : await MutantRunner.start();
const failedTests = new Map<string, Set<string>>();
let problems = 0;

function report(verdict: string, subject: string): void {
  if (verdict === verdict.toUpperCase()) problems += 1;
  process.stdout.write(`${verdict.padEnd(10)} ${subject}\n`);
}

async function tryMutant(mutant: Mutant): Promise<void> {
  const { id, file, test, title } = mutant;
  const source = existsSync(file) ? mutate(readFileSync(file, "utf8"), mutant) : null;
  const subject = `${id} ${file}`;
  if (source === null) report("STALE", `${subject}: ${mutant.text}`);
  else if (test === null) report("equivalent", subject);
  else if (runner !== null) {
    const failed = await runner.run(test, title, { [file]: source });
    report(failed === undefined ? "SURVIVED" : "noticed", `${subject}: ${failed ?? mutant.text}`);
    if (failed !== undefined) failedTests.set(test, new Set(failedTests.get(test)).add(failed));
  }
}

for (const mutant of mutants) {
  await tryMutant(mutant).catch((error: unknown) =>
    report("ERROR", `${mutant.id} ${String(error)}`),
  );
}
// A failure proves nothing unless the same test passes on the unchanged source.
for (const [test, names] of failedTests) {
  const failed = await runner?.run(test, [...names].map(escapePattern).join("|"));
  if (failed !== undefined) report("BROKEN", `${test}: ${failed}`);
}
await runner?.close();
process.stdout.write(`${mutants.length} mutants, ${problems} problems\n`);
process.exitCode = problems === 0 && mutants.length > 0 ? 0 : 1;
