/** The command line of `ensemble changes`. The implementation is loaded only when it runs. */
import { Argument, type Command } from "commander";
import { addServerOptions } from "../shared/access/server-options.ts";
import { addExamples } from "../shared/examples.ts";
import { parsePath } from "../shared/history/filter-options.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { addOutputOptions } from "../shared/output/output.ts";
import type { ChangesFlags } from "./run.ts";

/** Adds the command to `program`. */
export function registerChanges(program: Command, deps: CommandDeps): void {
  const command = program
    .command("changes")
    .description("print every transaction below a path, once and in order, until it is stopped")
    .helpGroup("Data:")
    .addArgument(new Argument("<path>", "the node; those below it count too").argParser(parsePath))
    .option("--after <zxid>", "go on after this transaction (default: begin with a snapshot)")
    .option("--history <id>", "the history that came with that zxid; another one is refused")
    .option("--progress <duration>", "print the newest zxid this often while the path is quiet")
    .action(async (path: string, flags: ChangesFlags) => {
      const { runChanges } = await import("./run.ts");
      await runChanges(path, flags, deps);
    });
  addExamples(
    addServerOptions(addOutputOptions(command)),
    ["changes /app", "Print the subtree, and then each change"],
    ["changes /app --after 0x100000015 --json", "Go on where a program has stopped"],
  );
}
