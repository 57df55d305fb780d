/** The shell's commands on an Ensemble server, and `mv` while another client writes. */
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { runCommand } from "../../src/cli/shell/run-command.ts";
import { ShellSession } from "../../src/cli/shell/shell-session.ts";
import { EnsembleClient, connect } from "../../src/client/index.ts";
import { commandDeps } from "../cli/support/command-deps.ts";
import { ShellRun } from "../cli/shell/support/run-shell.ts";
import { testShellOn } from "../cli/shell/support/shell-stories.ts";
import { startInProcess, startLeader } from "./support/in-process-server.ts";

async function startServer(): Promise<string> {
  return `127.0.0.1:${await startLeader("admin.enableServer=false")}`;
}

testShellOn(startServer);

test("blame finds a deletion by its path below the shell's chroot", async () => {
  const { file, server } = await startInProcess("admin.enableServer=false");
  const blame = `blame --json ${join(dirname(file), "data")} gone`;
  const input = ["create /", "create /gone", "delete /gone", blame].join("\n");
  const words = ["shell", "-s", `127.0.0.1:${server.clientPort}/app`, "-t", "40000"];
  const { lines } = await new ShellRun(words, { input }).done;
  expect(JSON.parse(lines.at(-1) ?? "")).toMatchObject({ path: "/app/gone", deletionCount: 1 });
});

test("cp names the setting that a TTL znode needs at the target", async () => {
  const port = await startLeader("admin.enableServer=false\nextendedTypesEnabled=true");
  const input = `create -t 1h /lease\ncp /lease /copy --to ${await startServer()}`;
  const words = ["shell", "-s", `127.0.0.1:${port}`, "-t", "40000"];
  const { told } = await new ShellRun(words, { input }).done;
  expect(told).toMatch(/Cannot copy to '\/copy': TTL znodes are disabled.*extendedTypesEnabled/u);
});

/** A client that lets another one write just before each transaction that deletes. */
class OvertakenClient extends EnsembleClient {
  overtake: () => Promise<unknown> = () => Promise.resolve();

  override async multi(...[ops, options]: Parameters<EnsembleClient["multi"]>) {
    if (ops.some(({ type }) => type === "delete")) await this.overtake();
    return super.multi(ops, options);
  }
}

test("mv changes nothing if another client writes at the last moment", async () => {
  const address = await startServer();
  const [other, client] = [await connect(address), new OvertakenClient(address)];
  for (const each of [other, client]) onTestFinished(() => each.close());
  const session = new ShellSession(() => Promise.resolve(client));
  await session.connect();
  const modes = { isScript: false, isSingle: true, isZkCli: false };
  const shell = { ...modes, session, deps: commandDeps(), flags: {}, version: "", user: undefined };
  const writes: Record<string, (leaf: string) => Promise<string>> = {
    "/set": async (leaf) => other.setData(leaf, "new").then(() => leaf),
    "/child": (leaf) => other.create(`${leaf}/child`, "new"),
    "/again": async (leaf) => {
      for (const name of (await other.getChildren(leaf)).children) {
        await other.delete(`${leaf}/${name}`);
      }
      await other.delete(leaf);
      return other.create(leaf, "new");
    },
  };
  for (const [root, write] of Object.entries(writes)) {
    await other.create(`${root}/leaf`, "old", { parents: "persistent" });
    let written = "";
    client.overtake = async () => (written = await write(`${root}/leaf`));
    const conflict = `'${root}/leaf' was modified concurrently; nothing was moved`;
    await expect(runCommand(shell, ["mv", root, "/moved"])).rejects.toThrow(conflict);
    expect(String((await other.getData(written)).data)).toBe("new");
    expect([await other.exists("/moved"), await client.getEphemerals()]).toEqual([null, []]);
  }
});
