/** Data that was set aside can be restored, whoever has moved it. */
import { mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { setFoldersAside } from "../../src/storage/index.ts";
import { RememberingTarget, bodyOf, openStorage } from "../storage/support/storage-world.ts";
import { ServerHistory, runRestore, stateOf } from "./support/server-history.ts";

function layOut() {
  const server = new ServerHistory().add(9);
  server.roll();
  return { server, folders: { dataDir: server.data, dataLogDir: server.log } };
}

async function childrenIn(server: ServerHistory, source: string, ...flags: string[]) {
  const out = join(server.folder, `out-${flags.length}`);
  await runRestore([join(server.data, source), out, ...flags]);
  return (await stateOf(out)).childCount;
}

test.each(["quarantine-1", "given-up-1"])("%s, beside a later history", async (name) => {
  const { server } = layOut();
  const storage = await openStorage(server.data, { dataLogDir: server.log });
  await storage.quarantine({ message: "A test", isGivenUp: name === "given-up-1" });
  await storage.recover(new RememberingTarget(), 0);
  await storage.installSnapshot(bodyOf(1), { lastProcessedZxid: 0x500000000n });
  const aside = join("version-2", name);
  expect(await childrenIn(server, aside)).toBe(9);
  // As 0.2.0 has left it.
  rmSync(join(server.data, aside, "set-aside.json"));
  expect(await childrenIn(server, aside, "--data-log-dir", join(server.log, aside))).toBe(9);
});

const interruptions: Record<string, (server: ServerHistory) => void> = {
  "was not interrupted": () => undefined,
  "0.2.0 has begun": ({ log }) => renameSync(join(log, "version-2"), join(log, "before-x")),
  "stopped after the logs": ({ data, log }) => {
    writeFileSync(join(data, "version-2", "set-aside.unfinished"), '{"name":"before-x"}');
    mkdirSync(join(data, "before-x"));
    renameSync(join(log, "version-2"), join(log, "before-x"));
    mkdirSync(join(log, "version-2"));
  },
};

test.each(Object.entries(interruptions))("a volume, by a move that %s", async (_, interrupt) => {
  const { server, folders } = layOut();
  interrupt(server);
  await setFoldersAside(folders, "before-x");
  for (const folder of [server.data, server.log]) expect(readdirSync(folder)).toEqual(["before-x"]);
  expect(await childrenIn(server, "before-x")).toBe(9);
});
