/**
 * Runs ZooKeeper's own tests against Ensemble servers. Each ZooKeeper test class is one test here,
 * which lists all failures of the class. `zookeeper-tests/classes.ts` names the classes that run,
 * and the reasons why others do not.
 */
import { describe, expect, test } from "vitest";
import { describeWithPeers } from "./support/real-peers.ts";
import { PACKAGE, testEachClass } from "./support/test-each-class.ts";
import { installZooKeeperTests, listZooKeeperTests } from "./support/zookeeper-tests.ts";
import { EXCLUDED, RUNNING } from "./zookeeper-tests/classes.ts";
import { SECURITY_CLASSES } from "./zookeeper-tests/security-classes.ts";

await describeWithPeers("ZooKeeper's own tests on our server", [installZooKeeperTests], () => {
  testEachClass(RUNNING);

  describe("the table of classes", () => {
    const isExcluded = (name: string): boolean =>
      EXCLUDED.some(({ names }) =>
        names.some((pattern) =>
          pattern.endsWith("*") ? name.startsWith(pattern.slice(0, -1)) : name === pattern,
        ),
      );

    test("lists each class of the jar as running or as excluded", async () => {
      const inJar = (await listZooKeeperTests()).map((name) => name.slice(PACKAGE.length));
      const running = new Set([...RUNNING, ...SECURITY_CLASSES].map(({ name }) => name));
      expect(inJar.filter((name) => !running.has(name) && !isExcluded(name))).toEqual([]);
      expect([...running].filter((name) => !inJar.includes(name))).toEqual([]);
    });
  });
});
