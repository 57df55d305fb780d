import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { nullLogger } from "../../../src/base/index.ts";
import { parseCopyReport } from "../../../src/operator/desired/member-orders.ts";
import { findHome, prepareMember } from "../../../src/operator/in-pod/index.ts";
import { prepareForRecovery } from "../../../src/operator/in-pod/prepare-for-recovery.ts";
import { formatVolumeRecord, parseQuorumConfig, zxidEpoch } from "../../../src/wire/index.ts";
import { fixtureFolder } from "../../storage/support/storage-world.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

const HOME = "stage/zk";
const COPYING = "lostUid=old\ncopy=true\n";

function hostOf(home: string, id: number): string {
  const [namespace, name] = home.split("/");
  const pod = id > 100 ? `observers-${id - 101}` : id - 1;
  return `${name}-${pod}.${name}-members.${namespace}.svc.cluster.local`;
}

function lines(home: string, ids = [1, 2, 3], role = "participant"): string {
  return ids.map((id) => `server.${id}=${hostOf(home, id)}:2888:3888:${role};2181\n`).join("");
}

/** Creates the operator's files, and a used volume with these members. */
function lay(
  stored: string,
  { listed = lines(HOME), order = COPYING, version = "300000007" } = {},
) {
  const folder = temporaryFolder();
  const [config, data] = [join(folder, "config"), join(folder, "data")];
  const file = (name: string) => join(data, "version-2", name);
  mkdirSync(config);
  writeFileSync(join(config, "zoo.cfg"), `dataDir=${data}\nensemble.id=new\n`);
  writeFileSync(join(config, "members"), listed);
  writeFileSync(join(config, "recovery"), order);
  cpSync(fixtureFolder, file(""), { recursive: true });
  writeFileSync(file("activeConfig"), `${stored}version=${version}`);
  const whole = { ensembleId: "old", isIdSettled: true, isIncomplete: false };
  const record = formatVolumeRecord({ ...whole, historyId: "past", branch: { isSettled: true } });
  writeFileSync(file("volume.json"), record);
  const read = (name: string) => readFileSync(file(name), "utf8");
  const take = (ensembleUid: string | undefined) =>
    prepareForRecovery(config, { id: 1, ensembleUid, logger: nullLogger });
  return { config, data, file, read, record, take };
}

describe("findHome()", () => {
  function find(listed: string, host: string | null, id = 1): Promise<string | null> {
    const { config } = lay("", { listed });
    const hosts = join(config, "hosts");
    const pod = hostOf(HOME, id).split(".")[0] ?? "";
    const aliases = `10.0.0.9\t${hostOf("prod/other", 1)}\n`;
    if (host !== null) writeFileSync(hosts, `${aliases}10.0.0.7\t${host}\t${pod}\n`);
    return findHome(config, { id, pod }, hosts);
  }

  test("takes the pod's own name, or else the operator's list", async () => {
    expect(await find("", hostOf(HOME, 1))).toBe(HOME);
    expect(await find(lines(HOME), null)).toBe(HOME);
    expect(await find("server.1=127.0.0.1:2888:3888;2181\n", null)).toBeNull();
  });

  test.each([1, 101])("refuses the copied settings in member %i", async (id) => {
    const finding = find(lines("prod/zk", [1, 2, 101]), hostOf(HOME, id), id);
    await expect(finding).rejects.toThrow(/the members of Ensemble stage\/zk.*prod\/zk/su);
  });
});

describe("prepareMember()", () => {
  test.each([
    ["another namespace", "prod/zk", [1, 2, 3]],
    ["another Ensemble", "stage/other", [1, 2, 3]],
    ["a member that has left another ensemble", "prod/zk", [2, 3]],
  ])("refuses a volume of %s, and says whose it is", async (_, ensemble, ids) => {
    const { config, data } = lay(lines(ensemble, ids));
    const error = (await prepareMember(config, 1, false, HOME).catch((e: unknown) => e)) as Error;
    expect(error).toMatchObject({ code: "wrong-ensemble" });
    expect(parseCopyReport(error.message)).toEqual({ ensemble, ensembleUid: "old" });
    expect(existsSync(join(data, "zoo.cfg"))).toBe(false);
  });

  test.each([
    ["that is joining imported servers", lines("old/zk"), lines("old/zk") + lines(HOME, [4])],
    ["that has missed the end of an import", lines("old/zk") + lines(HOME, [4]), lines(HOME, [4])],
    ["that has left its ensemble", lines(HOME), lines(HOME, [4])],
  ])("starts a member %s", async (_, stored, listed) => {
    const { file } = await prepareMember(lay(stored, { listed }).config, 4, false, HOME);
    expect(readFileSync(file, "utf8")).toContain(`server.4=${hostOf(HOME, 4)}`);
  });
});

describe("The order to take a copy", () => {
  test("keeps data and roles, and changes all hosts, the identity and the history", async () => {
    const stored = lines("prod/other", [1, 2, 5]) + lines("prod/other", [101], "observer");
    const { config, read, take } = lay(stored);
    await take("new");
    const { servers, version } = parseQuorumConfig(read("activeConfig"));
    const wanted = lines(HOME, [1, 2, 5]) + lines(HOME, [101], "observer");
    expect(servers).toEqual(parseQuorumConfig(wanted).servers);
    expect(zxidEpoch(version)).toBeGreaterThan(100_000);
    const whole = { ensembleId: "new", isIdSettled: true, isIncomplete: false };
    expect(read("volume.json")).toBe(formatVolumeRecord({ ...whole, givesWay: true }));
    expect(read("currentEpoch")).toBe(readFileSync(join(fixtureFolder, "currentEpoch"), "utf8"));
    await prepareMember(config, 1, false, HOME);
  });

  test("deletes the source's session key, and later keeps the copy's own", async () => {
    const { file, take } = lay(lines("prod/zk"));
    const key = file("sessionKey.json");
    writeFileSync(key, "of the source");
    await take("new");
    expect(existsSync(key)).toBe(false);
    writeFileSync(key, "its own");
    await take("new");
    expect(existsSync(key)).toBe(true);
  });

  test("keeps the order of memberships, also after a crash in the middle", async () => {
    const older = lay(lines("prod/zk"), { version: "300000006" });
    const newer = lay(lines("prod/zk"));
    await older.take("new");
    writeFileSync(older.file("volume.json"), older.record);
    await older.take("new");
    await newer.take("new");
    const versionOf = ({ read }: typeof older) => parseQuorumConfig(read("activeConfig")).version;
    expect(versionOf(newer) - versionOf(older)).toBe(1n);
  });

  test("gives no vote to a volume that had none", async () => {
    const { file, read, record, take } = lay(lines("prod/zk"));
    writeFileSync(file("volume.json"), record.replace('Incomplete":false', 'Incomplete":true'));
    await take("new");
    expect(JSON.parse(read("volume.json"))).toMatchObject({
      ensembleId: "new",
      isIncomplete: true,
    });
  });

  test("is not for a pod from before the copy", async () => {
    const { read, record, take } = lay(lines("prod/zk"));
    await take(undefined);
    expect(read("volume.json")).toBe(record);
  });

  test("ends when the copy serves: a late volume is put aside", async () => {
    const { data, file, take } = lay(lines("prod/zk"), { order: "lostUid=old\n" });
    await take("new");
    expect(existsSync(file("activeConfig"))).toBe(false);
    expect(existsSync(join(data, "before-new"))).toBe(true);
  });
});
