/** The command line of `ensemble blame`. The implementation is loaded only when it runs. */
import { Argument, InvalidArgumentError, type Command } from "commander";
import { ENSEMBLE_OPTION, addServerFileOptions, withIdentity } from "../backup/archive-options.ts";
import { addExamples } from "../shared/examples.ts";
import { addOriginOptions, parsePath } from "../shared/history/filter-options.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { addOutputOptions } from "../shared/output/output.ts";
import type { BlameFlags } from "./run.ts";

const LIMIT_DEFAULT = 3;

/** Adds the command to `program`. */
export function registerBlame(program: Command, deps: CommandDeps): void {
  const command = program
    .command("blame")
    .description("find out who deleted a znode, and how to recover it")
    .helpGroup("Inspect:")
    .argument("<archive>", "backup archive, or a server's dataDir")
    .addArgument(new Argument("<path>", "root of the subtree to search").argParser(parsePath))
    .option("--limit <count>", "maximum number of deletions to print", parseLimit, LIMIT_DEFAULT)
    .option("--undoable", "only deletions by clients that can be undone")
    .option(...ENSEMBLE_OPTION)
    .action(async (archive: string, path: string, flags: BlameFlags) => {
      const { runBlame } = await import("./run.ts");
      await runBlame(archive, path, flags, deps);
    });
  addOriginOptions(addOutputOptions(addServerFileOptions(withIdentity(command))), deps.clock);
  addExamples(
    command,
    ["blame /backups /kafka/brokers", "Find who deleted znodes in this subtree"],
    ["blame /var/lib/zookeeper / --since 2h", "The largest recent deletions, from a server's logs"],
  );
}

function parseLimit(text: string): number {
  if (/^[1-9]\d{0,3}$/u.test(text)) return Number(text);
  throw new InvalidArgumentError("Expected a number from 1 to 9999.");
}
