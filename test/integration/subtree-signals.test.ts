/** What `import` and `cp -r` say and do when they are stopped in the middle of their writes. */
import { expect, test } from "vitest";
import { runCommand } from "../../src/cli/shell/run-command.ts";
import { ShellSession } from "../../src/cli/shell/shell-session.ts";
import { commandDeps } from "../cli/support/command-deps.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { CommandRun } from "./support/command-run.ts";
import { Server } from "./support/copy-tools.ts";

/** More transactions than a command has in flight. */
const [BATCHES, BATCH] = [50, 500];

async function start(): Promise<{ source: Server; target: Server }> {
  const [source, target] = [await Server.start(), await Server.start()];
  await source.admin.create("/app", null);
  for (let batch = 0; batch < BATCHES; batch++) {
    const paths = Array.from({ length: BATCH }, (_, at) => `/app/${batch}-${at}`);
    await source.admin.multi(paths.map((path) => ({ type: "create", path })));
  }
  return { source, target };
}

async function copiedCount({ admin }: Server): Promise<number> {
  return (await admin.getData("/app")).stat.numChildren;
}

/** Sends the signal at the command's first write, and returns its output. */
async function interrupt(target: Server, signal: NodeJS.Signals, begin: () => CommandRun) {
  await target.admin.exists("/app", { watch: () => void run.child.kill(signal) });
  const run = begin();
  await run.exit;
  expect(run.child.signalCode, run.output).toBe(signal);
  expect(await copiedCount(target)).toBeLessThan(BATCHES * BATCH);
  return run.output;
}

test("an import ends by SIGINT, and its advice completes it", async () => {
  const [{ source, target }, folder] = [await start(), temporaryFolder()];
  await new CommandRun(folder, "export", "/app", "-s", source.address, "-o", "app.jsonl").exit;
  const begin = () => new CommandRun(folder, "import", "app.jsonl", "-s", target.address);
  expect(await interrupt(target, "SIGINT", begin)).toContain(
    "Stopped: '/app' may be partly imported. Run the same command again to resume\n",
  );
  expect(await begin().exit).toBe(0);
  expect(await copiedCount(target)).toBe(BATCHES * BATCH);
});

test("a copy ends by SIGTERM, and names the servers that have its rest", async () => {
  const { source, target } = await start();
  const words = ["shell", "-s", source.address, "cp", "-r", "/app", "/app", "--to", target.address];
  const begin = () => new CommandRun(temporaryFolder(), ...words);
  expect(await interrupt(target, "SIGTERM", begin)).toContain(
    `Stopped: the copy may be incomplete; 'deleteall /app' on ${target.address} removes it\n`,
  );
});

test("Ctrl-C in an interactive shell stops a copy, and keeps the session", async () => {
  const { source, target } = await start();
  const session = new ShellSession(async (to) => (to === "" ? source : target).connect(null));
  await session.connect();
  const deps = commandDeps();
  let remarks = "";
  deps.stderr.on("data", (chunk: Buffer) => (remarks += chunk.toString()));
  await target.admin.exists("/app", { watch: () => session.stopCommand?.() });
  const modes = { isScript: false, isSingle: false, isZkCli: false };
  const shell = { ...modes, session, deps, flags: {}, version: "", user: undefined };
  await expect(runCommand(shell, "cp -r /app /app --to west:1")).rejects.toThrow("Stopped");
  expect(remarks).toContain("The copy is incomplete; 'deleteall /app' on west:1 removes it");
  expect(await copiedCount(target)).toBeLessThan(BATCHES * BATCH);
  expect(session.state).toBe("connected");
  await session.close();
});
