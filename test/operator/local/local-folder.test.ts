/** The directory of `ensemble up`: who may read it, and what a failed start removes. */
import { existsSync, mkdirSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { defaultSpec } from "../../../src/operator/index.ts";
import { LocalFolder, lockEnsembleFolder } from "../../../src/operator/local/local-folder.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

function open(folder: string, clientPortBase: number): Promise<LocalFolder> {
  return LocalFolder.open({
    ensemble: {
      apiVersion: "ensemble.dev/v1",
      kind: "Ensemble",
      metadata: { name: "demo", namespace: "default" },
      spec: defaultSpec(),
      status: null,
    },
    folder,
    clientPortBase,
    peerPortBase: 0,
    onWait: () => undefined,
    onNote: () => undefined,
  });
}

/** Creates the directory at once, and fails later: there is no room for three ports. */
const failToOpen = (folder: string): Promise<LocalFolder> => open(folder, 65_535);

test("only its owner can read the superuser's login", async () => {
  const folder = temporaryFolder();
  const local = await open(folder, 0);
  onTestFinished(() => local.close());
  local.saveLogin("operator:secret");
  expect(statSync(join(folder, "superuser.auth")).mode & 0o777).toBe(0o600);
});

test("a failed start removes the directories that it created", async () => {
  const base = temporaryFolder();
  await expect(failToOpen(join(base, "a", "b", "demo"))).rejects.toThrow("expected room");
  expect(readdirSync(base)).toEqual([]);
});

test("a failed start keeps an ensemble that was created beside it meanwhile", async () => {
  const parent = join(temporaryFolder(), ".ensemble");
  const opening = failToOpen(join(parent, "demo"));
  mkdirSync(join(parent, "other"));
  await expect(opening).rejects.toThrow("expected room");
  expect(readdirSync(parent)).toEqual(["other"]);
});

test("a start that loses the race for the lock keeps the winner's files", async () => {
  const folder = join(temporaryFolder(), "demo");
  const opening = failToOpen(folder);
  const lock = lockEnsembleFolder(folder);
  onTestFinished(() => lock.release());
  await expect(opening).rejects.toMatchObject({ code: "LOCKED" });
  expect(existsSync(join(folder, "lock"))).toBe(true);
});
