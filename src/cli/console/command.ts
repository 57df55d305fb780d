/** The command line of `ensemble console`. */
import { Option, type Command } from "commander";
import {
  ARCHIVE,
  withIdentity,
  withQuorumAccess,
  withEncryption,
} from "../backup/archive-options.ts";
import { addServerOptions } from "../shared/access/server-options.ts";
import { addExamples } from "../shared/examples.ts";
import { addConsoleOptions, type ConsoleDeps, type ConsoleFlags } from "./console-options.ts";

export function registerConsole(program: Command, deps: ConsoleDeps): void {
  const command = program
    .command("console")
    .helpGroup("Inspect:")
    .summary("run the web console")
    .description(
      "Run the web console for an Ensemble or Apache ZooKeeper ensemble, until Ctrl-C.\n" +
        "Open the printed URL, which includes the login token.",
    );
  addConsoleOptions(command)
    .option("--host <address>", "the address to listen on", "127.0.0.1")
    .option(
      "--public-url <url>",
      "external URL of the console, behind a proxy or DNS name; repeatable",
      (url: string, urls: string[] | undefined) => [...(urls ?? []), url],
    )
    .option("--login-token-file <file>", "a file with the token (default: a new one at each start)")
    .option("--user <name>", "the name for the audit log (default: your login name)")
    .addOption(new Option("--for-up", "run under the control of 'ensemble up'").hideHelp())
    .option("--admin-port <port>", "the servers' admin port (auto-detected for Ensemble)");
  addArchiveOptions(command);
  addServerOptions(command, { timeoutMs: 2000, sessionTimeoutMs: 10_000 }).action(
    async (flags: ConsoleFlags) => {
      if (flags.forUp === true) {
        const { runConsoleForUp } = await import("./run-console-for-up.ts");
        await runConsoleForUp(flags, deps);
        return;
      }
      if (flags.kubernetes === true) {
        const { runClusterConsole } = await import("./run-cluster-console.ts");
        await runClusterConsole(flags, deps);
        return;
      }
      const { runConsole } = await import("./run.ts");
      await runConsole(flags, deps);
    },
  );
  addKubernetesOptions(command);
  addExamples(
    command,
    ["console -s zk1:2181", "Browse an ensemble and edit its znodes"],
    ["console -s zk1:2181 --read-only", "Browse without write access"],
    ["console -s zk1:2181 --archive /backups", "Also restore from an archive"],
  );
}

function addArchiveOptions(command: Command): void {
  command
    .optionsGroup("Backups:")
    .option("--archive <archive>", `the archive to show and to restore from: ${ARCHIVE}`)
    .option("--ensemble <name>", "history to use in the archive (default: the running one)");
  withQuorumAccess(withEncryption(withIdentity(command))).optionsGroup("");
}

/** The other options name one ensemble or one user, but this console has many of both. */
function addKubernetesOptions(command: Command): void {
  const shared = ["port", "host", "publicUrl", "readOnly", "values"];
  const names = command.options.map((option) => option.attributeName());
  const kubernetes = new Option("--kubernetes", "run in a pod, for users with Kubernetes tokens");
  command
    .optionsGroup("Kubernetes:")
    .addOption(kubernetes.conflicts(names.filter((name) => !shared.includes(name))))
    .addOption(
      new Option("--namespace <name>", "show only this namespace; repeatable")
        .argParser((name: string, before: string[] | undefined) => [...(before ?? []), name])
        .implies({ kubernetes: true }),
    );
}
