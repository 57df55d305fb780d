/** Tests the real peers themselves: they install, start, and talk to each other on this machine. */
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { installApacheZooKeeper, runZkCli } from "../support/installs/apache-zookeeper.ts";
import { askFourLetterWord } from "../support/clients/four-letter-word.ts";
import { installKazoo, runKazoo } from "./support/kazoo.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { startStock } from "../support/ensemble/presets.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";

const INSTALL_TIMEOUT_MS = 400_000;

await describeWithPeers(
  "Apache ZooKeeper as a reference",
  [installApacheZooKeeper, installKazoo],
  () => {
    let standalone: TestEnsemble;

    beforeAll(async () => {
      standalone = await startStock("apache", 1);
    }, INSTALL_TIMEOUT_MS);

    afterAll(() => standalone.dispose());

    test("zkCli creates a node that kazoo reads", async () => {
      const created = await runZkCli(standalone.connectString(), ["create", "/greeting", "hello"]);
      expect(created.exitCode).toBe(0);
      const script = [
        "import sys",
        "from kazoo.client import KazooClient",
        "client = KazooClient(hosts=sys.argv[1])",
        "client.start(timeout=10)",
        "print(client.get('/greeting')[0].decode())",
        "client.create('/answer', b'hi')",
        "client.stop()",
      ].join("\n");
      expect((await runKazoo(script, [standalone.connectString()])).stdout).toBe("hello\n");
      const got = await runZkCli(standalone.connectString(), ["get", "/answer"]);
      expect(got.stdout).toContain("hi");
    });

    test("askFourLetterWord() returns the whole answer", async () => {
      const port = standalone.clientPort(1);
      const answer = await askFourLetterWord("127.0.0.1", port, "srvr");
      expect(answer).toMatch(/^Zookeeper version: 3\.9\./);
      expect(answer).toMatch(/Node count: \d+\n$/);
    });

    test("a failing zkCli command returns its exit code", async () => {
      const got = await runZkCli(standalone.connectString(), ["get", "/nowhere"]);
      expect(got.exitCode).not.toBe(0);
      expect(got.stderr).toContain("Node does not exist");
    });

    test("three servers elect one leader, and stop cleanly", async () => {
      const three = await startStock("apache", 3);
      onTestFinished(() => three.dispose());
      const modes = await Promise.all(three.ids.map((id) => three.mode(id)));
      await three.stop();
      expect(modes.sort()).toEqual(["follower", "follower", "leader"]);
      expect(three.ids.every((id) => three.process(id).hasExited())).toBe(true);
      const log = three.logText(1);
      expect(log).toContain("FOLLOWING");
    });
  },
);
