/** The console's first backup of a server that is encrypted at rest. */
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { startLocal } from "../../server/support/local-server.ts";
import { writeKeys } from "../../support/disk-keys.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { ConsoleProcess } from "./support/console-process.ts";
import { finish } from "./support/finish-job.ts";

test("a plaintext backup needs --allow-plaintext", async () => {
  const keyFile = writeKeys(join(temporaryFolder(), "keys"), 1);
  const { port } = await startLocal(`ensemble.encryption.keyFile=${keyFile}`);
  const archive = temporaryFolder();
  const backUp = async (...flags: string[]) => {
    const site = await ConsoleProcess.start(`127.0.0.1:${port}`, "--archive", archive, ...flags);
    onTestFinished(() => site.stop());
    await finish(site.call("backUp", {}));
    return site.call("backups", {});
  };
  await expect(backUp()).rejects.toThrow("--allow-plaintext");
  expect(await backUp("--allow-plaintext")).toMatchObject({ bases: { length: 1 } });
});
