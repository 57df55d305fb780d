import {
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { describeOffer, fixedOffer, offerRestored, portOf } from "../../../src/backup/index.ts";
import { nullLogger } from "../../../src/base/index.ts";
import { EnsembleError } from "../../../src/base/errors.ts";
import { ConfigError } from "../../../src/config/index.ts";
import { prepareForRecovery } from "../../../src/operator/in-pod/prepare-for-recovery.ts";
import { formatVolumeRecord, parseQuorumConfig, zxidEpoch } from "../../../src/wire/index.ts";
import type { VolumeRecord } from "../../../src/wire/index.ts";
import { fixtureFolder } from "../../storage/support/storage-world.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

const NEW = "new-uid";
const MEMBERS =
  "server.1=h1:2888:3888:participant;0.0.0.0:2181\nserver.2=h2:2888:3888:observer;0.0.0.0:2181\n";
const RECOVERING = "lostUid=old-uid\nsurvivor=1\nzxid=0x100000001\n";
const RECOVERED = "lostUid=old-uid\n";

/** Creates a member's folders: a history, and this record on its volume, or no record for null. */
function lay(record: Partial<VolumeRecord> | null, { order = RECOVERING, uid = NEW } = {}) {
  const folder = temporaryFolder();
  const config = join(folder, "config");
  const data = join(folder, "data");
  mkdirSync(config);
  mkdirSync(data);
  writeFileSync(join(config, "zoo.cfg"), `dataDir=${data}\nensemble.id=${uid}\n`);
  writeFileSync(join(config, "members"), MEMBERS);
  writeFileSync(join(config, "recovery"), order);
  cpSync(fixtureFolder, join(data, "version-2"), { recursive: true });
  if (record !== null) {
    const whole = { ensembleId: "old-uid", isIdSettled: true, isIncomplete: false };
    write(data, "volume.json", formatVolumeRecord({ ...whole, ...record }));
  }
  return { config, data };
}

function write(data: string, name: string, text: string): void {
  writeFileSync(join(data, "version-2", name), text);
}

function read(data: string, name: string): string {
  return readFileSync(join(data, "version-2", name), "utf8");
}

const obey = (config: string, id: number): Promise<void> =>
  prepareForRecovery(config, { id, ensembleUid: NEW, logger: nullLogger });

describe("prepareForRecovery()", () => {
  test("makes the survivor the only member, in an epoch far above any accepted one", async () => {
    const { config, data } = lay({ fenced: ["pod-1"] });
    const history = readdirSync(join(data, "version-2"));
    await obey(config, 1);
    expect(JSON.parse(read(data, "volume.json"))).toMatchObject({
      ensembleId: NEW,
      isIdSettled: true,
      isIncomplete: false,
      fenced: ["pod-1"],
    });
    const { servers, version } = parseQuorumConfig(read(data, "activeConfig"));
    expect([...servers.values()].map(({ sid, role }) => [sid, role])).toEqual([
      [1n, "participant"],
    ]);
    expect(zxidEpoch(version)).toBeGreaterThan(1000);
    expect(readdirSync(join(data, "version-2"))).toEqual(expect.arrayContaining(history));
  });

  test("keeps the fenced pods when a switch to staged data is interrupted", async () => {
    const { config, data } = lay({ fenced: ["pod-1"] }, { order: RECOVERED });
    const staged = join(data, `restored-${NEW}`);
    writeFileSync(join(config, "switch"), "epoch=1\n");
    cpSync(fixtureFolder, staged, { recursive: true });
    await obey(config, 1);
    // Undoes the last step of the switch.
    renameSync(join(data, "version-2"), staged);
    await obey(config, 1);
    expect(JSON.parse(read(data, "volume.json"))).toMatchObject({ fenced: ["pod-1"] });
  });

  test("recovers the survivor only once, also after an interruption", async () => {
    const { config, data } = lay({});
    write(data, "activeConfig", `${MEMBERS}version=3e900000000`);
    await obey(config, 1);
    const before = [read(data, "activeConfig"), read(data, "volume.json")];
    await obey(config, 1);
    expect([read(data, "activeConfig"), read(data, "volume.json")]).toEqual(before);
  });

  test.each([
    ["of another member", {}, 2, RECOVERING],
    ["of another member that had lost its data before", { isIncomplete: true }, 2, RECOVERING],
    ["without an identity", null, 1, RECOVERING],
    ["of the survivor, when it comes back after the recovery", {}, 1, RECOVERED],
  ])("moves aside the data on a volume %s", async (_, record, id, order) => {
    const { config, data } = lay(record, { order });
    const history = readdirSync(join(data, "version-2"));
    await obey(config, id);
    expect(readdirSync(data)).toEqual([`before-${NEW}`]);
    expect(readdirSync(join(data, `before-${NEW}`))).toEqual([...history, "set-aside.json"].sort());
    await obey(config, id);
    expect(readdirSync(data)).toEqual([`before-${NEW}`]);
    // Somebody moves the data back, or restores a backup.
    cpSync(join(data, `before-${NEW}`), join(data, "version-2"), { recursive: true });
    await obey(config, id);
    expect(readdirSync(data).sort()).toEqual([`before-${NEW}`, `before-${NEW}-2`]);
  });

  test.each([
    ["of another ensemble", "their-uid"],
    ["of the recovered ensemble", NEW],
  ])("leaves a volume %s alone", async (_, ensembleId) => {
    for (const id of [1, 2]) {
      const { config, data } = lay({ ensembleId });
      await obey(config, id);
      expect(readdirSync(data)).toEqual(["version-2"]);
      expect(JSON.parse(read(data, "volume.json"))).toMatchObject({ ensembleId });
      expect(existsSync(join(data, "version-2", "activeConfig"))).toBe(false);
    }
  });

  test("refuses a survivor that is behind the expected zxid or has lost its data", async () => {
    const behind = lay({}, { order: "lostUid=old-uid\nsurvivor=1\nzxid=0xffff00000000\n" });
    await expect(obey(behind.config, 1)).rejects.toThrow("expected 0xffff00000000");
    const lost = lay({ isIncomplete: true });
    await expect(obey(lost.config, 1)).rejects.toThrow(EnsembleError);
    for (const { data } of [behind, lost]) {
      expect(JSON.parse(read(data, "volume.json"))).toMatchObject({ ensembleId: "old-uid" });
    }
  });

  test("gives the first member archived data, and moves aside what it had", async () => {
    const archived = temporaryFolder();
    cpSync(fixtureFolder, join(archived, "version-2"), { recursive: true });
    const restored = { zxid: 0x100000001n, timeMs: 0, nodeCount: 1, warnings: [] };
    const data = await describeOffer({ dataDir: archived, restored, archive: "old-uid" });
    const server = await offerRestored(fixedOffer(data), "secret", 0);
    const source = `http://127.0.0.1:${portOf(server)}/secret/`;
    const order = `${RECOVERING}source=${source}\nearlierUids=oldest-uid\n`;
    try {
      // A volume with data, an empty one, and one from before an earlier recovery.
      for (const record of [{}, null, { ensembleId: "oldest-uid" }]) {
        const { config, data } = lay(record, { order });
        write(data, "own", "from before");
        if (record === null) rmSync(join(data, "version-2"), { recursive: true });
        await obey(config, 1);
        expect(JSON.parse(read(data, "volume.json"))).toMatchObject({ ensembleId: NEW });
        expect(parseQuorumConfig(read(data, "activeConfig")).servers.size).toBe(1);
        expect(existsSync(join(data, "version-2", "own"))).toBe(false);
        expect(existsSync(join(data, `before-${NEW}`, "own"))).toBe(record !== null);
        const before = readdirSync(data);
        await obey(config, 1);
        expect(readdirSync(data)).toEqual(before);
      }
      const other = lay({}, { order });
      await obey(other.config, 2);
      expect(readdirSync(other.data)).toEqual([`before-${NEW}`]);
      expect((await fetch(source.replace("secret", "guess"))).status).toBe(404);
    } finally {
      server.close();
    }
  });

  test("refuses settings from before the recovery, and an invalid recovery order", async () => {
    const early = lay({}, { uid: "old-uid" });
    await expect(obey(early.config, 1)).rejects.toThrow(ConfigError);
    await expect(obey(early.config, 2)).rejects.toThrow("are not mounted yet");
    const strange = lay({}, { order: "survivor=1\n" });
    await expect(obey(strange.config, 2)).rejects.toThrow(
      "recovery instructions from the operator",
    );
    for (const { data } of [early, strange]) expect(readdirSync(data)).toEqual(["version-2"]);
  });
});
