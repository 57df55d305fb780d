/** Provides a new folder for one test, which is removed when the test ends. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { logWatch } from "./secrets/log-watch.ts";

/** Creates the folder. Call it within a test. */
export function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "ensemble-test-"));
  onTestFinished(() => {
    logWatch?.addFolder(folder);
    rmSync(folder, { recursive: true, force: true });
  });
  return folder;
}
