/** A data directory whose file `retained` lets the server serve the logs before its snapshot. */
import type { Facts } from "../support/facts.ts";
import { SIXTH } from "../support/recordings.ts";
import { startServer } from "../support/running.ts";
import { changeSample, openSampleClient, writeSample } from "./sample-tree.ts";
import { takeSnapshot } from "./server-folders.ts";
import type { Store } from "./store.ts";

export const retainedLogs: Store = {
  name: "retained-logs",
  since: SIXTH,
  async write(version, folder) {
    const lines = ["admin.rateLimiterIntervalInMS=0"];
    await using server = await startServer(version, folder, { lines });
    await using client = await openSampleClient(version, server.address);
    // The second snapshot follows two logs, and an ACL change for which the record has a mark.
    for (const write of [writeSample, changeSample]) {
      await write(client);
      await takeSnapshot(server);
    }
    await client.create("/sample/last");
    return ["server"];
  },
  // A server ignores a record that it cannot parse. The feed then fails with `tooOld`.
  async open(version, folder) {
    await using server = await startServer(version, folder);
    await using client = await openSampleClient(version, server.address);
    const { stat } = await client.getData("/sample");
    const facts: Facts = {};
    for await (const { zxid, changes } of client.changes("/sample", { after: stat.czxid })) {
      facts[`0x${zxid.toString(16)}`] = changes.map(({ type, path }) => `${type} ${path}`);
      if (zxid >= stat.pzxid) break;
    }
    return facts;
  },
};
