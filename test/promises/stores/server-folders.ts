/** The data folder of a server with a snapshot, a log and an open session: plain, and encrypted. */
import { deepStrictEqual, ok } from "node:assert";
import { chmodSync, readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { writeKeys } from "../../support/disk-keys.ts";
import { FIRST, FORMAT_2 } from "../support/recordings.ts";
import { startServer, type Server, type ServerOptions } from "../support/running.ts";
import { scratchFolder } from "../support/scratch-folder.ts";
import type { Version } from "../support/version.ts";
import {
  changeSample,
  openSampleClient,
  readTree,
  readTreeAt,
  writeSample,
} from "./sample-tree.ts";
import type { Store } from "./store.ts";

export const serverFolder: Store = {
  name: "server-folder",
  since: FIRST,
  async write(version, folder) {
    await writeFolder(version, folder, {});
    return ["server"];
  },
  open: (version, folder) => readFolder(version, folder),
};

export const encryptedFolder: Store = {
  name: "encrypted-folder",
  since: FORMAT_2,
  async write(version, folder) {
    writeKeys(join(folder, "keys"), 1);
    await writeFolder(version, folder, encryption(folder));
    const files = join(folder, "server/version-2");
    for (const name of readdirSync(files)) {
      ok(!readFileSync(join(files, name)).includes("/sample"), `${name} is not encrypted`);
    }
    return ["server", "keys"];
  },
  open: (version, folder) => readFolder(version, folder, encryption(folder)),
};

function encryption(folder: string): ServerOptions {
  const file = join(folder, "keys");
  chmodSync(file, 0o600);
  return { lines: [`ensemble.encryption.keyFile=${file}`] };
}

async function writeFolder(version: Version, folder: string, options: ServerOptions) {
  const server = await startServer(version, folder, options);
  const client = await openSampleClient(version, server.address);
  await writeSample(client);
  await client.create("/sample/ephemeral", "of an open session", { mode: "ephemeral" });
  await takeSnapshot(server);
  await changeSample(client);
  const served = await readTree(client, "/");
  // The server stops first, so that the session stays in its files.
  await server[Symbol.asyncDispose]();
  await client.close();
  using copy = scratchFolder(folder);
  deepStrictEqual(await readFolder(version, copy.path, options), served);
}

export async function takeSnapshot({ adminUrl }: Server): Promise<void> {
  const headers = { Authorization: "digest alice:secret" };
  const snapshot = await fetch(`${adminUrl}/commands/snapshot?streaming=false`, { headers });
  ok(snapshot.ok, await snapshot.text());
}

/** Starts a server on the dataDir `server` in `folder`, and returns its tree. */
export async function readFolder(version: Version, folder: string, options?: ServerOptions) {
  await using server = await startServer(version, folder, options);
  return await readTreeAt(version, server.address);
}
