/** An archive with a base and the transactions after it: plain, and encrypted. */
import { chmodSync } from "node:fs";
import { join } from "node:path";
import { parseLines, type Facts } from "../support/facts.ts";
import { SECOND } from "../support/recordings.ts";
import { start, startServer } from "../support/running.ts";
import { outputOf, type Version } from "../support/version.ts";
import { changeSample, openSampleClient, writeLogin, writeSample } from "./sample-tree.ts";
import { readFolder } from "./server-folders.ts";
import type { Store } from "./store.ts";

export const archive: Store = {
  name: "archive",
  since: SECOND,
  async write(version, folder) {
    await writeArchive(version, folder, []);
    return ["archive"];
  },
  open: (version, folder) => openArchive(version, folder, []),
};

export const encryptedArchive: Store = {
  name: "encrypted-archive",
  since: SECOND,
  async write(version, folder) {
    const recipient = await outputOf(version, "backup", "keygen", join(folder, "identity"));
    await writeArchive(version, folder, ["--recipient", recipient.trim()]);
    return ["archive", "identity"];
  },
  open(version, folder) {
    chmodSync(join(folder, "identity"), 0o600);
    return openArchive(version, folder, ["--identity", join(folder, "identity")]);
  },
};

async function writeArchive(version: Version, folder: string, flags: string[]): Promise<void> {
  const place = join(folder, "archive");
  await using server = await startServer(version, folder, { isMember: true });
  const client = await openSampleClient(version, server.address);
  await writeSample(client);
  const login = ["--auth-file", writeLogin(folder)];
  const args = ["backup", "archive", place, "-s", server.address, ...login, ...flags];
  await using archiver = await start(version, folder, args);
  await archiver.until(() => archiver.output().includes("Archiving"));
  await changeSample(client);
  await archiver.until(async () => {
    const list = await outputOf(version, "backup", "list", place, "--json");
    return list.match(/0x[\da-f]+/gu)?.some((zxid) => BigInt(zxid) >= client.lastZxidSeen);
  });
  await client.close();
}

async function openArchive(version: Version, folder: string, flags: string[]): Promise<Facts> {
  const place = join(folder, "archive");
  await outputOf(version, "backup", "verify", place, ...flags);
  const log = parseLines(await outputOf(version, "backup", "log", place, "--json", ...flags));
  await outputOf(version, "restore", place, join(folder, "server"), ...flags);
  return {
    ...withoutMark(await readFolder(version, folder)),
    transactions: (log as Facts[]).map(({ zxid, type }) => [zxid, type].join(" ")),
  };
}

/** Each restore gives `/zookeeper` another `mtime` and `mzxid`. They are not from the archive. */
function withoutMark(nodes: Facts): Facts {
  const marked = nodes["/zookeeper"] as Facts & { readonly stat: string };
  const stat = marked.stat.replace(/mtimeMs=\d+ mzxid=\d+/u, "mtimeMs=0 mzxid=0");
  return { ...nodes, "/zookeeper": { ...marked, stat } };
}
