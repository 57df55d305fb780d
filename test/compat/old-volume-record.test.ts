/** After a rollback, 0.5.0 starts on a volume record with the fields that it does not know. */
import { readFileSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { parseVolumeRecord } from "../../src/wire/index.ts";
import { SIXTH } from "../promises/support/recordings.ts";
import { unpack } from "../promises/support/unpack.ts";
import { homeOf, whenReported } from "../support/ensemble/mistakes.ts";
import { layOutReconfigurable, startListing } from "../support/ensemble/reconfiguration.ts";
import { startWithStaleFile } from "../support/ensemble/stale-file.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

test(`${SIXTH} reads 'cause' and 'isUnproven', keeps the disk incomplete, and resyncs it`, async () => {
  let entry = ENTRY_POINT;
  const argsOf = ({ zooCfgPath }: { zooCfgPath: string }) => [entry, "server", zooCfgPath];
  const group = await layOutReconfigurable(3, {}, { argsOf });
  onTestFinished(() => group.dispose());
  const home = homeOf(group, 1);
  const record = () => parseVolumeRecord(readFileSync(join(home, "volume.json"), "utf8"));
  await startWithStaleFile(group);
  await expect.poll(record).toMatchObject({ isUnproven: true });
  await (await group.client(2)).create("/kept");
  await group.stop(1);
  for (const name of readdirSync(home)) if (name.startsWith("log.")) rmSync(join(home, name));
  await group.startServer(1);
  await expect.poll(record).toMatchObject({ cause: "lost", isUnproven: true });
  await group.stop(1);

  await group.kill();
  entry = unpack(SIXTH, temporaryFolder()).entry;
  await startListing(group, 1, group.ids);
  await whenReported(group, 1, "incompleteDisk");
  entry = ENTRY_POINT;
  for (const id of [2, 3]) await group.startServer(id);
  await group.whenServing();
  expect(await (await group.client(1)).exists("/kept")).not.toBeNull();
  const { isIncomplete, cause, isUnproven } = record();
  expect([isIncomplete, cause, isUnproven]).toEqual([false, undefined, undefined]);
});
