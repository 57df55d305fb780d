/** The file of `ensemble export`. */
import { join } from "node:path";
import { SECOND } from "../support/recordings.ts";
import { startServer } from "../support/running.ts";
import { outputOf } from "../support/version.ts";
import {
  changeSample,
  openSampleClient,
  readTree,
  writeLogin,
  writeSample,
} from "./sample-tree.ts";
import type { Store } from "./store.ts";

const FILE = "sample.jsonl";

export const exportedTree: Store = {
  name: "export",
  since: SECOND,
  async write(version, folder) {
    await using server = await startServer(version, folder, { isMember: true });
    const client = await openSampleClient(version, server.address);
    await writeSample(client);
    await changeSample(client);
    await client.close();
    const flags = ["--exact", "-s", server.address, "-o", join(folder, FILE)];
    await outputOf(version, "export", "/sample", ...flags, "--auth-file", writeLogin(folder));
    return [FILE];
  },
  async open(version, folder) {
    await using server = await startServer(version, folder);
    const flags = ["-s", server.address, "--auth-file", writeLogin(folder)];
    await outputOf(version, "import", join(folder, FILE), ...flags);
    await using client = await openSampleClient(version, server.address);
    // An import creates the nodes, so their times, zxids and versions are new.
    const tree = await readTree(client, "/sample", ["dataLength", "numChildren", "ephemeralOwner"]);
    const next = await client.create("/sample/queue/item-", "", { mode: "persistentSequential" });
    return { ...tree, "next sequential node": next };
  },
};
