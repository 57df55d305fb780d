/** An archiver that learns from a follower, so that the leader has no additional learner. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { expect, test } from "vitest";
import { FolderStore, findRanges, listHistories, openArchive } from "../../src/backup/index.ts";
import { askFourLetterWord } from "../support/clients/four-letter-word.ts";
import { connectStringOf } from "../support/ensemble/member-layout.ts";
import { findFreePorts } from "../support/processes/ports.ts";
import { layOutSteady } from "../support/ensemble/presets.ts";
import { eventually } from "../support/eventually.ts";
import { connect } from "../support/strict-client.ts";
import { CommandRun } from "./support/command-run.ts";

const VOTERS = [1, 2, 3];

test("an archive can be fed by a follower", async () => {
  const [observerMasterPort = 0] = await findFreePorts(1);
  const group = await layOutSteady(
    3,
    { observerMasterPort, "ensemble.joiners": "true" },
    { hasOwnAddresses: true },
  );
  const folder = mkdtempSync(path.join(tmpdir(), "ensemble-archive-"));
  try {
    await group.start("ensemble");
    const servers = connectStringOf(VOTERS.map((id) => group.member(id)));
    const port = String(observerMasterPort);
    const archiver = new CommandRun(
      folder,
      ...["backup", "archive", "archive", "-s", servers, "--observer-port", port],
    );
    const client = await connect(servers);
    const store = new FolderStore(path.join(folder, "archive"));
    await eventually(
      "there is a base",
      async () => (await listHistories(store)).names.length === 1,
    );
    const { stat } = await client.createWithStat("/app", "x");
    const [name = ""] = (await listHistories(store)).names;
    await eventually("the write is archived", async () => {
      return findRanges(await openArchive(store, name)).some(({ to }) => to.zxid >= stat.czxid);
    });
    const leader = group.member(await group.whenLed());
    const text = await askFourLetterWord("127.0.0.1", leader.ports.client, "mntr");
    expect(text).toMatch(/^zk_synced_observers\s+0$/mu);
    await client.close();
    archiver.child.kill("SIGINT");
    expect(await archiver.exit).toBe(0);
  } finally {
    await group.dispose();
    rmSync(folder, { recursive: true, force: true });
  }
});
