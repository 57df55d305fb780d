import { expect, test } from "vitest";
import { parseServerConfig } from "../../../src/config/index.ts";
import { snapshotInterval } from "../../../src/server/replica/snapshot-interval.ts";

test.each([
  ["", 1000, 50_000],
  ["", 1e7, 500_000],
  ["snapCount=100000", 1e7, 50_000],
])(
  "with '%s' and %d nodes, a snapshot is due after %d transactions or more",
  (line, nodes, due) => {
    const config = parseServerConfig(`dataDir=/d\nclientPort=2181\n${line}`, "zoo.cfg", () => null);
    expect(snapshotInterval(config, { next: () => 0 }, nodes).transactions).toBe(due);
  },
);
