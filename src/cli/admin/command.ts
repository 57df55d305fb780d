/** Defines `sessions`, `end-session`, `transfer-leader` and `rebalance`, which use admin ports. */
import { Option, type Command } from "commander";
import { SESSION_ORDERS } from "../../wire/index.ts";
import { addExamples } from "../shared/examples.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { addMemberCommand } from "../status/command.ts";
import type { EndFlags, ListFlags } from "./run-sessions.ts";
import type { TransferFlags } from "./run-transfer-leader.ts";
import type { AdminFlags } from "./with-ensemble.ts";

export function registerAdminCommands(program: Command, deps: CommandDeps): void {
  const sessions = addMemberCommand(program, "sessions")
    .summary("list the sessions of all servers")
    .description(
      "List the sessions of all servers. One server's address is enough.\n" +
        "Exit code: 1 if the list may be incomplete, 4 if no server is serving.",
    )
    .argument("[filter]", "substring of a session id, address, identity or ephemeral znode path")
    .addOption(
      new Option("--sort <order>", "metrics sort in descending order")
        .choices(SESSION_ORDERS)
        .default("address"),
    )
    .option("--limit <count>", "maximum number of sessions to list")
    .action(async (filter: string | undefined, flags: ListFlags) => {
      const { runSessions } = await import("./run-sessions.ts");
      await runSessions(filter ?? "", flags, deps);
    });
  addExamples(
    sessions,
    ["sessions /locks/report", "Find who holds a lock, and who waits for it"],
    ["sessions --sort watches --limit 5", "Find the clients with the most watches"],
  );
  const end = addMemberCommand(program, "end-session", "Run:")
    .summary("terminate a session and delete its ephemeral znodes")
    .description(
      "Terminate a session and delete its ephemeral znodes. Its locks are released at once, so\n" +
        "stop the client first if it must not continue. Exit code: 3 if there is no such session.",
    )
    .argument("<id>", "session id, as printed by 'sessions' and 'top'")
    .option("--dry-run", "list its ephemeral znodes, and change nothing")
    .action(async (id: string, flags: EndFlags) => {
      const { runEndSession } = await import("./run-sessions.ts");
      await runEndSession(id, flags, deps);
    });
  addExamples(end, ["end-session 0x100000a2c4e0001", "Release the lock of a hung client"]);
  const transfer = addMemberCommand(program, "transfer-leader", "Run:")
    .description("transfer leadership to another server; clients stay connected")
    .option("--to <id>", "server id of the new leader (default: an in-sync follower)")
    .action(async (flags: TransferFlags) => {
      const { runTransferLeader } = await import("./run-transfer-leader.ts");
      await runTransferLeader(flags, deps);
    });
  addExamples(transfer, ["transfer-leader --to 2", "Transfer leadership before maintenance"]);
  const rebalance = addMemberCommand(program, "rebalance", "Run:")
    .summary("spread the clients evenly over the servers")
    .description(
      "Spread the clients evenly over the servers. Busy servers close some connections, whose\n" +
        "clients keep their sessions and lose no responses.\n" +
        "Exit code: 1 if the clients remain unbalanced, 5 if the ensemble is unhealthy.",
    )
    .action(async (flags: AdminFlags) => {
      const { runRebalance } = await import("./run-rebalance.ts");
      await runRebalance(flags, deps);
    });
  addExamples(rebalance, ["rebalance -s zk1:2181", "Rebalance after a server restart"]);
}
