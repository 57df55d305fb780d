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
    .description("stream a subtree's transactions, exactly once and in order")
    .helpGroup("Data:")
    .addArgument(new Argument("<path>", "root of the subtree to follow").argParser(parsePath))
    .option("--after <zxid>", "resume after this transaction (default: start with a snapshot)")
    .option("--history <id>", "history id reported with that zxid; a mismatch is rejected")
    .option(
      "--progress <duration>",
      "print the latest zxid at this interval while the path is idle",
    )
    .action(async (path: string, flags: ChangesFlags) => {
      const { runChanges } = await import("./run.ts");
      await runChanges(path, flags, deps);
    });
  addExamples(
    addServerOptions(addOutputOptions(command)),
    ["changes /app", "Print the subtree, and then each change"],
    ["changes /app --after 0x100000015 --json", "Resume from a saved position"],
  );
}
