/** `ensemble doctor`: finds mistakes in a configuration, its machine, or a running ensemble. */
import type { Command } from "commander";
import { addServerOptions } from "../shared/access/server-options.ts";
import { addExamples } from "../shared/examples.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { propertyOption } from "../shared/serve.ts";
import { addDoctorOptions } from "./doctor-options.ts";
import type { RunDoctorFlags } from "./run.ts";

/** Adds the command to `program`. */
export function registerDoctor(program: Command, deps: CommandDeps): void {
  const command = program
    .command("doctor")
    .helpGroup("Inspect:")
    .description("find misconfigurations and suggest fixes; also works with ZooKeeper")
    .argument("[file]", "configuration file, such as zoo.cfg, to check against this machine");
  addDoctorOptions(command)
    .option("--admin-port <ports>", "ZooKeeper's admin port, or one for each server of --server")
    .addOption(propertyOption());
  addServerOptions(command, { timeoutMs: 5000 }).action(
    async (file: string | undefined, flags: RunDoctorFlags) => {
      const { runDoctor } = await import("./run.ts");
      const hasServers = file === undefined || command.getOptionValueSource("server") === "cli";
      await runDoctor({ file, servers: hasServers ? flags.server : undefined }, flags, deps);
    },
  );
  addExamples(
    command,
    ["doctor zoo.cfg", "Check the file and this machine before startup"],
    ["doctor -s zk1:2181,zk2:2181,zk3:2181", "Check a running ensemble"],
    ["doctor -s zk1:2181 --admin-port 8080", "Check Apache ZooKeeper through its admin server"],
    ["doctor --strict --skip voters --json", "In a script, exit with 1 on any finding"],
  );
}
