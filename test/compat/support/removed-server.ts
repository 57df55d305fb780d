/** A server that a reconfiguration has removed goes from a release to today's code. */
import { expect, onTestFinished } from "vitest";
import { unpack } from "../../promises/support/unpack.ts";
import { layOutReconfigurable, reconfigure } from "../../support/ensemble/reconfiguration.ts";
import { startListing } from "../../support/ensemble/reconfiguration.ts";
import { ENTRY_POINT } from "../../support/entry-point.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

export async function upgradeRemovedServer(
  release: string,
  { withStop = false } = {},
): Promise<void> {
  let entry = unpack(release, temporaryFolder()).entry;
  const argsOf = ({ zooCfgPath }: { zooCfgPath: string }) => [entry, "server", zooCfgPath];
  const ensemble = await layOutReconfigurable(2, {}, { argsOf });
  onTestFinished(() => ensemble.dispose());
  await startListing(ensemble, 1, [1]);
  await startListing(ensemble, 2, [1, 2], { 2: "observer" });
  await ensemble.whenServing([1, 2]);
  await reconfigure(ensemble, [1], { add: [ensemble.serverLine(2)] });
  const { text } = await reconfigure(ensemble, [2], { remove: [1] });
  const removed = await ensemble.client(1);
  await expect.poll(async () => (await removed.getConfig()).text).toBe(text);
  await ensemble.stop(1);

  entry = ENTRY_POINT;
  if (withStop) {
    await ensemble.stop(2);
    await ensemble.start("ensemble", 2);
  }
  await startListing(ensemble, 1, [1]);
  if (withStop) await reconfigure(ensemble, [2], { add: [ensemble.serverLine(1, "observer")] });
  await ensemble.whenServing(1);
  await (await ensemble.client(1)).create("/upgraded");
  const member = await ensemble.client(2);
  await member.sync("/");
  expect((await member.getChildren("/")).children).toContain("upgraded");
}
