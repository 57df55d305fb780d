/** Commands that control a local server: `zk-server`, which `zkServer.sh` calls, and `reload`. */
import { Argument, Option, type Command } from "commander";
import { addExamples } from "../shared/examples.ts";
import type { Action, ZkServerDeps, ZkServerFlags } from "./run.ts";

const ACTIONS: readonly Action[] = ["start", "start-foreground", "stop", "restart", "status"];
const FILE = "configuration file (default: the one 'ensemble container' generates)";

/** Adds the commands to `program`. */
export function registerZkServer(program: Command, deps: ZkServerDeps): void {
  const command = program
    .command("zk-server")
    .helpGroup("Run:")
    .description("start, stop or query a server; compatible with zkServer.sh")
    .addArgument(new Argument("<action>", ACTIONS.join(", ")).choices(ACTIONS))
    .argument("[file]", FILE)
    .addOption(
      new Option("--pid-file <file>", "default: zookeeper_server.pid in dataDir").env("ZOOPIDFILE"),
    )
    .addOption(
      new Option("--log-dir <dir>", "for the log of 'start'; default: dataDir").env("ZOO_LOG_DIR"),
    );
  addExamples(
    command,
    ["zk-server start zoo.cfg", "Start a server in the background"],
    ["zk-server status zoo.cfg", "Print its mode"],
  ).action(async (action: Action, file: string | undefined, flags: ZkServerFlags) => {
    const { runAction } = await import("./run.ts");
    await runAction(action, file, flags, deps);
  });
  addExamples(program.command("reload"), ["reload zoo.cfg", "Apply live settings and JAAS users"])
    .helpGroup("Run:")
    .description("reload the configuration of a server on this machine")
    .argument("[file]", FILE)
    .action(async (file?: string) => {
      const { runReload } = await import("./reload.ts");
      await runReload(file, deps);
    });
}
