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
        "Exit code: 1 if the list may lack some, 4 if no server serves.",
    )
    .argument("[filter]", "a part of an id, an address, an identity or an ephemeral node's path")
    .addOption(
      new Option("--sort <order>", "figures come highest first")
        .choices(SESSION_ORDERS)
        .default("address"),
    )
    .option("--limit <count>", "list only the first ones")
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
    .summary("end a session, and so delete its ephemeral nodes")
    .description(
      "End a session, and so delete its ephemeral nodes. Its locks pass on at once, so stop\n" +
        "the client first if it must not go on working. Exit code: 3 if there is no such session.",
    )
    .argument("<id>", "as 'sessions' and 'top' print it")
    .option("--dry-run", "list its ephemeral nodes, and change nothing")
    .action(async (id: string, flags: EndFlags) => {
      const { runEndSession } = await import("./run-sessions.ts");
      await runEndSession(id, flags, deps);
    });
  addExamples(end, ["end-session 0x100000a2c4e0001", "Free the lock of a client that hangs"]);
  const transfer = addMemberCommand(program, "transfer-leader", "Run:")
    .description("let another server lead; clients keep their connections")
    .option("--to <id>", "the server id of the next leader (default: one that is in sync)")
    .action(async (flags: TransferFlags) => {
      const { runTransferLeader } = await import("./run-transfer-leader.ts");
      await runTransferLeader(flags, deps);
    });
  addExamples(transfer, ["transfer-leader --to 2", "Move the leader before work on its machine"]);
  const rebalance = addMemberCommand(program, "rebalance", "Run:")
    .summary("spread the clients evenly over the servers")
    .description(
      "Spread the clients evenly over the servers. Busy servers close some connections, whose\n" +
        "clients keep their sessions and lose no answer.\n" +
        "Exit code: 1 if the clients are not even in the end, 5 if the ensemble is not well.",
    )
    .action(async (flags: AdminFlags) => {
      const { runRebalance } = await import("./run-rebalance.ts");
      await runRebalance(flags, deps);
    });
  addExamples(rebalance, ["rebalance -s zk1:2181", "Give a restarted server its share again"]);
}
