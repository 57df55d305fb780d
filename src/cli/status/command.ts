/** Defines `ensemble status` and `ensemble top`, which look at all servers of an ensemble. */
import type { Command } from "commander";
import type { MemberFlags } from "../shared/access/member-flags.ts";
import { addServerOptions } from "../shared/access/server-options.ts";
import { addExamples } from "../shared/examples.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { addOutputOptions } from "../shared/output/output.ts";
import type { TopFlags } from "../top/run.ts";
import type { StatusFlags } from "./run.ts";

export function registerStatus(program: Command, deps: CommandDeps): void {
  const status = addMemberCommand(program, "status")
    .summary("show an ensemble's health and suggest next steps")
    .description(
      "Show an ensemble's health and suggest next steps. One server's address is enough.\n" +
        "Exit code: 0 healthy, 1 degraded or access denied, 4 down or unreachable.",
    )
    .option("-w, --watch", "watch for changes")
    .option("--archiver <host:port>", "also check these archiver health ports, comma-separated")
    .action(async (flags: StatusFlags & MemberFlags) => {
      const { showStatus } = await import("./run.ts");
      await showStatus(await targetOf(flags), flags, deps);
    });
  addExamples(
    status,
    ["status", "Check the local ensemble"],
    ["status -s zk1:2181,zk2:2181,zk3:2181 --watch", "Follow a restart or a repair"],
    ["status --json | jq .mayFail", "Print how many more failures it tolerates"],
  );
  const top = addMemberCommand(program, "top")
    .summary("show the busiest paths and clients")
    .description(
      "Show the busiest paths and clients across all servers.\n" +
        "Keys: p paths, c clients, q quit.",
    )
    .option("--once", "print a one-second sample and exit")
    .action(async (flags: TopFlags & MemberFlags) => {
      const { showTop } = await import("../top/run.ts");
      await showTop(await targetOf(flags), flags, deps);
    });
  addExamples(
    top,
    ["top -s zk1:2181", "Watch the load"],
    ["top --once --json | jq '.clients[0]'", "Find the busiest client"],
  );

  async function targetOf(flags: MemberFlags) {
    const { targetByFlags } = await import("../shared/access/member-flags.ts");
    return targetByFlags(flags, deps);
  }
}

/** Adds a command that asks all members, with the options for that. */
export function addMemberCommand(program: Command, name: string, group = "Inspect:"): Command {
  const command = program.command(name).helpGroup(group);
  addServerOptions(command, { timeoutMs: 2000, sessionTimeoutMs: 4000 });
  command.option("--admin-port <port>", "the servers' admin port (auto-detected for Ensemble)");
  return addOutputOptions(command);
}
