/** Defines `ensemble rejoin FILE`, which makes a server discard its diverged history. */
import type { Command } from "commander";
import { loadAsItsServer } from "../../config/index.ts";
import { addExamples } from "../shared/examples.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output, addOutputOptions, type OutputFlags } from "../shared/output/output.ts";
import { propertyOption } from "../shared/serve.ts";

/** Adds the command to `program`. */
export function registerRejoin(program: Command, deps: CommandDeps): void {
  const command = program
    .command("rejoin")
    .description("resynchronize a diverged server from the leader")
    .helpGroup("Backup:")
    .argument("<file>", "its configuration, such as zoo.cfg; the server must be stopped")
    .option("--accept-data-loss", "apply the change; without this flag, only report")
    .addOption(propertyOption())
    .action(
      async (file: string, flags: OutputFlags & { acceptDataLoss?: boolean; D?: string[] }) => {
        const { runRejoin } = await import("./run.ts");
        const config = loadAsItsServer(file, { env: deps.env, D: flags.D });
        await runRejoin(config, flags.acceptDataLoss === true, new Output(flags, deps));
      },
    );
  addExamples(addOutputOptions(command), [
    "rejoin zoo.cfg --accept-data-loss",
    "Set its data aside at the next start, and fetch the leader's",
  ]);
}
