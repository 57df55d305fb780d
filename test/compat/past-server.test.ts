/** A moment of the past as a server: real clients read what was there, and cannot change it. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { randomInt, seededRandom } from "../../src/base/index.ts";
import { formatHex } from "../../src/wire/index.ts";
import { CommandRun } from "../integration/support/command-run.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { connect } from "../support/strict-client.ts";
import { installApacheZooKeeper, runZkCliCommands } from "../support/installs/apache-zookeeper.ts";
import { installKazoo, runKazoo } from "./support/kazoo.ts";
import { describeWithPeers } from "./support/real-peers.ts";

const MOMENTS = 8;

/** Reads two nodes, tries to write, and prints what happened. */
const READER = `
import sys
from kazoo.client import KazooClient
from kazoo.exceptions import NotReadOnlyCallError
zk = KazooClient(hosts=sys.argv[1], read_only=sys.argv[2] == "ro")
zk.start()
print(zk.get("/app")[0].decode(), len(zk.get_children("/app")))
try:
    zk.set("/app", b"changed")
except NotReadOnlyCallError:
    print("refused")
zk.stop()
`;

await describeWithPeers("Real clients", [installApacheZooKeeper, installKazoo], () => {
  let ensemble: TestEnsemble;

  beforeAll(async () => {
    ensemble = await TestEnsemble.start(3, { reconfigEnabled: "true" });
  });

  afterAll(() => ensemble.dispose());

  test("read random moments of the past, and are refused when they write", async () => {
    const folder = temporaryFolder();
    const run = (...args: string[]): CommandRun => new CommandRun(folder, "backup", ...args);
    const archiver = run("archive", "archive", "-s", ensemble.connectString());
    await archiver.match(/^Archiving /mu);
    const client = await connect(ensemble.connectString());
    await client.create("/app", "0");
    const history: { readonly zxid: bigint; readonly value: number }[] = [];
    for (let value = 1; value <= 200; value++) {
      await client.create(`/app/n${value}`, null, { mode: "ephemeral" });
      const { mzxid: zxid } = await client.setData("/app", String(value));
      history.push({ zxid, value });
    }
    await client.close();
    await eventually("everything is archived", async () => {
      const list = run("list", "archive", "--json");
      await list.exit;
      const to = /"to":\{"zxid":"(0x[0-9a-f]+)"/u.exec(list.output)?.[1] ?? "0x0";
      return BigInt(to) >= history.at(-1)!.zxid;
    });

    const random = seededRandom(8);
    for (let count = 0; count < MOMENTS; count++) {
      const { zxid, value } = history[randomInt(random, 0, history.length)]!;
      const server = run("serve", "archive", "--zxid", formatHex(zxid));
      const [, address = ""] = await server.match(/ at (127\.0\.0\.1:\d+)$/mu);
      expect(address).not.toBe("");
      if (count % 2 === 0) {
        const { stdout } = await runKazoo(READER, [address, count % 4 === 0 ? "ro" : "rw"]);
        expect(stdout).toBe(`${value} ${value}\nrefused\n`);
      } else {
        const commands = ["get /app", "set /app x", "get /app"];
        const { outputs, messages } = await runZkCliCommands(address, commands);
        expect(outputs).toEqual([`${value}\n`, "", `${value}\n`]);
        expect(messages.join("\n")).toMatch(/read-only/iu);
      }
      server.child.kill("SIGTERM");
      expect(await server.exit).toBe(0);
    }
  });
});
