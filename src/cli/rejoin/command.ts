/** Defines `ensemble rejoin FILE`, which makes a server discard its diverged history. */
import type { Command } from "commander";
import { addExamples } from "../shared/examples.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output, addOutputOptions, type OutputFlags } from "../shared/output/output.ts";

/** Adds the command to `program`. */
export function registerRejoin(program: Command, deps: CommandDeps): void {
  const command = program
    .command("rejoin")
    .description("resynchronize a diverged server from the leader")
    .helpGroup("Backup:")
    .argument("<file>", "its configuration, such as zoo.cfg; the server must be stopped")
    .option("--accept-data-loss", "apply the change; without this flag, only report")
    .action(async (file: string, flags: OutputFlags & { acceptDataLoss?: boolean }) => {
      const { runRejoin } = await import("./run.ts");
      await runRejoin(file, flags.acceptDataLoss === true, new Output(flags, deps));
    });
  addExamples(addOutputOptions(command), [
    "rejoin zoo.cfg --accept-data-loss",
    "Set its data aside at the next start, and fetch the leader's",
  ]);
}
