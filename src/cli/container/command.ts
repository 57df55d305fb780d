/** `ensemble container`: runs a server that is set up as one of ZooKeeper's images would be. */
import { Option, type Command } from "commander";
import { IMAGE_NAMES } from "../../container/image.ts";
import { addExamples } from "../shared/examples.ts";
import { addServeOptions } from "../shared/serve.ts";
import { findOwnConfig } from "./own-config.ts";
import type { ContainerDeps, ContainerFlags } from "./run.ts";

/** Adds the command to `program`. */
export function registerContainer(program: Command, deps: ContainerDeps): void {
  program.hook("preAction", (_, chosen) => findOwnConfig(chosen, deps.env));
  const command = program
    .command("container")
    .helpGroup("Run:")
    .description("run one server from the variables of a ZooKeeper image")
    .addOption(
      new Option("--like <image>", "whose folders and variables to take; found out if not set")
        .choices(IMAGE_NAMES)
        .env("ENSEMBLE_LIKE"),
    )
    .addOption(
      new Option("--root <folder>", "the folder that stands for / in the images' own paths")
        .env("ENSEMBLE_ROOT")
        .default("/"),
    )
    .option("--prepare", "write zoo.cfg and myid, and exit")
    .addOption(
      new Option("--health <state>", "exit with 0 if this container's server is in that state")
        .choices(["serving", "running"])
        .conflicts("prepare"),
    );
  addExamples(
    command,
    ["container", "Serve on port 2181, as the image does without arguments"],
    ["container --health serving", "Ask this container's server, and no other"],
  );
  addServeOptions(command).action(async (flags: ContainerFlags) => {
    const { checkHealth, runContainer } = await import("./run.ts");
    if (flags.health !== undefined) return checkHealth(flags, deps);
    return runContainer(flags, command.getOptionValueSource("logLevel") !== "default", deps);
  });
}
