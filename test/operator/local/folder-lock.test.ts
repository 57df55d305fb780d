import { join } from "node:path";
import { expect, test } from "vitest";
import { lockEnsembleFolder } from "../../../src/operator/local/local-folder.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

test("lockEnsembleFolder() reports which process holds the lock, or that the folder is missing", () => {
  const folder = temporaryFolder();
  const lock = lockEnsembleFolder(folder);
  expect(() => lockEnsembleFolder(folder)).toThrow(
    `Cannot use ${folder}: another 'ensemble up' (process ${process.pid}) is running this ensemble`,
  );
  lock.release();
  const missing = join(folder, "missing");
  expect(() => lockEnsembleFolder(missing)).toThrow(`Cannot lock ${missing}: no such file`);
});
