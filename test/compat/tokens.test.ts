/** Tokens with unchanged clients, at an Ensemble observer whose leader is a ZooKeeper server. */
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, test } from "vitest";
import { connect } from "../support/strict-client.ts";
import { EXPECTED, SigningKey, WEB, keySetOf } from "../support/token-issuer.ts";
import { installApacheZooKeeper } from "../support/installs/apache-zookeeper.ts";
import { installJavaCompiler, startJavaProgram } from "./support/java-program.ts";
import { installKazoo, runKazoo } from "./support/kazoo.ts";
import { describeWithPeers } from "./support/real-peers.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";

const key = new SigningKey("RS256");
const [expired, valid] = [key.token({ exp: 1 }), key.token()];

const KAZOO = `
import queue, sys
from kazoo.client import KazooClient
from kazoo.exceptions import AuthFailedError

hosts, expired, valid = sys.argv[1:]
zk = KazooClient(hosts, timeout=30, auth_data=[("jwt", expired)])
states = queue.Queue()
zk.add_listener(states.put)
zk.start(30)
session = zk.client_id
try:
    zk.exists("/")
except AuthFailedError:
    print("refused")
print(*[states.get(timeout=30) == "CONNECTED" for _ in range(3)])
zk.add_auth("jwt", valid)
print(zk.create("/kazoo"), zk.client_id == session)
zk.stop()
`;

await describeWithPeers(
  "Tokens",
  [installApacheZooKeeper, installJavaCompiler, installKazoo],
  () => {
    let group: TestEnsemble;

    beforeAll(async () => {
      const config = {
        initLimit: 60,
        syncLimit: 60,
        maxSessionTimeout: 60_000,
        standaloneEnabled: false,
        "ensemble.jwt.issuer": EXPECTED.issuer,
        "ensemble.jwt.audience": EXPECTED.audience,
        "ensemble.jwt.keys": keySetOf(key),
      };
      group = await layOutSteady(2, config, { observers: [2] });
      await group.start("apache", [1]);
      await group.start("ensemble", [2]);
    });

    afterAll(() => group.dispose());

    test("the Java client keeps its session from an expired token to a valid one", async () => {
      const source = fileURLToPath(new URL("java/TokenCheck.java", import.meta.url));
      const { done } = await startJavaProgram(source, [group.connectString(2), expired, valid]);
      expect((await done).match(/^(error|who) .*/gmu)).toEqual(["error AUTHFAILED", `who ${WEB}`]);
    });

    test("so does kazoo", async () => {
      const { stdout } = await runKazoo(KAZOO, [group.connectString(2), expired, valid]);
      expect(stdout).toBe("refused\nTrue False True\n/kazoo True\n");
    });

    test("a ZooKeeper leader passes over the identity, and stores no ACL with it", async () => {
      await using client = await connect(group.connectString(2));
      await client.addAuth("jwt", valid);
      const create = (scheme: string) =>
        client.create("/own", "", { acl: [{ perms: 31, id: { scheme, id: WEB } }] });
      await expect(create("jwt")).rejects.toMatchObject({ code: "invalidAcl" });
      await expect(create("auth")).rejects.toMatchObject({ code: "invalidAcl" });
      await client.addAuth("digest", "bob:green");
      await create("auth");
      expect((await client.getAcl("/own")).acl.map(({ id }) => id.scheme)).toEqual(["digest"]);
      expect(group.logText(1, "apache")).not.toContain(valid);
    });
  },
);
