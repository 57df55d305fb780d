/**
 * The command line of `ensemble recover FILE`, which makes a new ensemble from the only server that
 * has kept its data, after the others have permanently lost theirs. The implementation is in
 * `run.ts`, which is loaded only when the command runs.
 */
import type { Command } from "commander";
import { loadAsItsServer } from "../../config/index.ts";
import { addExamples } from "../shared/examples.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output, addOutputOptions, type OutputFlags } from "../shared/output/output.ts";
import { propertyOption } from "../shared/serve.ts";

/** Adds the command to `program`. */
export function registerRecover(program: Command, deps: CommandDeps): void {
  const command = program
    .command("recover")
    .description("rebuild an ensemble from its only surviving server")
    .helpGroup("Backup:")
    .argument("<file>", "the survivor's configuration, such as zoo.cfg; the server must be stopped")
    .option("--accept-data-loss", "apply the change; without this flag, only report")
    .addOption(propertyOption())
    .action(
      async (file: string, flags: OutputFlags & { acceptDataLoss?: boolean; D?: string[] }) => {
        const { runRecover } = await import("./run.ts");
        const config = loadAsItsServer(file, { env: deps.env, D: flags.D });
        await runRecover(config, flags.acceptDataLoss === true, new Output(flags, deps));
      },
    );
  addExamples(
    addOutputOptions(command),
    ["recover zoo.cfg", "See what this server has, and what may be lost"],
    ["recover zoo.cfg --accept-data-loss", "Make it the only voter"],
  );
}
