/** Moves an ensemble between keyed session passwords and ZooKeeper's, as the manual says. */
import { readFileSync, writeFileSync } from "node:fs";
import { askServer } from "../../../src/admin/index.ts";
import { SessionKeys } from "../../../src/server/auth/index.ts";
import { Folder, nodeFiles, readSessionKey } from "../../../src/storage/index.ts";
import { eventually } from "../eventually.ts";
import type { TestEnsemble } from "./test-ensemble.ts";

type Kind = "keyed" | "zookeeper";

/** For tests whose servers may be replaced by ZooKeeper at any moment. */
export const ZOOKEEPER_PASSWORDS = { "ensemble.session.passwords": "zookeeper" };

const runningIds = (ensemble: TestEnsemble): number[] =>
  ensemble.ids.filter((id) => ensemble.isRunning(id) && ensemble.programOf(id) === "ensemble");

export async function passwordsOf(ensemble: TestEnsemble, id: number) {
  const address = { host: ensemble.member(id).host, port: ensemble.clientPort(id) };
  const answer = await askServer(address);
  const report = answer.ok ? answer.value : undefined;
  return { phase: report?.passwords?.phase, unsettledCount: report?.unsettledCount };
}

/** Waits until all servers issue this kind, and so many sessions may hold the other. */
export async function untilPasswords(ensemble: TestEnsemble, kind: Kind, left = 0): Promise<void> {
  await eventually(`the passwords are ${kind}`, async () => {
    const all = await Promise.all(runningIds(ensemble).map((id) => passwordsOf(ensemble, id)));
    return all.every(({ phase }) => phase === kind) && all.some((it) => it.unsettledCount === left);
  });
}

export async function reloadServers(ensemble: TestEnsemble, ids = runningIds(ensemble)) {
  for (const id of ids) {
    const count = () => ensemble.logText(id).split("Configuration reloaded").length;
    const before = count();
    process.kill(ensemble.process(id).pid, "SIGHUP");
    await eventually("it has reloaded", () => count() > before);
  }
}

/** Sets `ensemble.session.passwords` on all servers, and waits like `untilPasswords`. */
export async function wantPasswords(ensemble: TestEnsemble, kind: Kind, left = 0): Promise<void> {
  for (const { zooCfgPath } of ensemble.members) {
    const text = readFileSync(zooCfgPath, "utf8").replace(
      /^ensemble\.session\.passwords=.*$/mu,
      "",
    );
    writeFileSync(zooCfgPath, `${text}\nensemble.session.passwords=${kind}\n`);
  }
  await reloadServers(ensemble);
  await untilPasswords(ensemble, kind, left);
}

/** Returns the password of a session, from the key on a server's disk. */
export async function passwordOf(ensemble: TestEnsemble, sessionId: bigint): Promise<Buffer> {
  const home = `${ensemble.members[0]!.dataFolder}/version-2`;
  const key = await readSessionKey(new Folder(nodeFiles, home));
  const keys = new SessionKeys({ file: "", sessionKeyFile: null });
  keys.generated = () => key;
  return keys.issue(sessionId, { passwordKind: undefined });
}
