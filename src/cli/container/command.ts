/** `ensemble container`: runs a server that is set up as one of ZooKeeper's images would be. */
import { Option, type Command } from "commander";
import { IMAGE_NAMES } from "../../container/image.ts";
import { addExamples } from "../shared/examples.ts";
import { addServeOptions } from "../shared/serve.ts";
import type { ContainerDeps, ContainerFlags } from "./run.ts";

/** Adds the command to `program`. */
export function registerContainer(program: Command, deps: ContainerDeps): void {
  const command = program
    .command("container")
    .helpGroup("Run:")
    .description("run one server from a ZooKeeper image's environment variables")
    .addOption(
      new Option("--like <image>", "image whose paths and variables to use (default: auto-detect)")
        .choices(IMAGE_NAMES)
        .env("ENSEMBLE_LIKE"),
    )
    .addOption(
      new Option("--root <dir>", "root directory for the image's paths")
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
    ["container --health serving", "Check the health of this container's server"],
  );
  addServeOptions(command).action(async (flags: ContainerFlags) => {
    const { checkHealth, runContainer } = await import("./run.ts");
    if (flags.health !== undefined) return checkHealth(flags, deps);
    return runContainer(flags, command.getOptionValueSource("logLevel") !== "default", deps);
  });
}
