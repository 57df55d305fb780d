/** Builds the files of server 1 for a `StartCase`, from disks that real servers have written. */
import { formatVolumeRecord, parseQuorumConfig, withState } from "../../../src/wire/index.ts";
import type { VolumeRecord } from "../../../src/wire/index.ts";
import { DATA, HOME, linesOf, type Image, type Member } from "../mistakes/member.ts";
import { optionsOf } from "../mistakes/options.ts";
import { Site } from "../mistakes/site.ts";
import { Stage } from "../mistakes/stage.ts";
import { memberLine } from "../servers/config-files.ts";
import type { StartCase } from "./cases.ts";

const ACTIVE = `${HOME}/activeConfig`;
const VOLUME = `${HOME}/volume.json`;
export const settings = { ...optionsOf(1), voters: 3, faultEveryMs: 0, snapCount: 100_000 };

type Images = Record<"first" | "once" | "early" | "twice" | "alone", Image>;
let images: Images | undefined;

/** Runs an ensemble through two reconfigurations, and then server 1 alone. */
function takeImages(): Images {
  const site = new Site(new Stage(1, settings));
  const { stage, members, writers } = site;
  const first = members[0]!;
  for (const member of members) member.isChangeable = true;
  site.form();
  const stopped = (): Image => {
    first.hold(0);
    const image = first.takeImage();
    first.release();
    stage.until(() => first.machine.isServing, 5_000);
    return image;
  };
  const addObserver = (sid: bigint): void => {
    const change = { leaving: [], joining: new Map(), all: undefined, fromVersion: -1n };
    writers.visit(first, [{ kind: "reconfig", ...change, line: memberLine(sid, "observer") }]);
    site.work(1_000);
    site.quieten();
  };
  site.work(1_000);
  site.quieten();
  const unchanged = stopped();
  addObserver(4n);
  const once = stopped();
  addObserver(5n);
  const early = first.takeImage();
  site.work(1_000);
  site.quieten();
  const twice = stopped();
  for (const member of members) member.hold(0);
  first.isChangeable = false;
  first.configureAlone();
  first.release();
  stage.wait(1_000);
  first.hold(0);
  return { first: unchanged, once, early, twice, alone: first.takeImage() };
}

export function prepareImages(): void {
  images ??= takeImages();
}

export function install(member: Member, start: StartCase): void {
  const { first, once, twice } = images!;
  const image = start.stored === "first" ? first : twice;
  const active = (start.stored === "behind the log" ? once : image).files.get(ACTIVE)!;
  const { version } = parseQuorumConfig(active.toString());
  const stored = active.toString().split("\n").slice(0, -1);
  const lines = linesOfFile(start, stored, member);
  const { files, volume } = dataOf(start, image);
  if (start.stored === "none") files.delete(ACTIVE);
  else if (files.size > 0) files.set(ACTIVE, active);
  const record = recordOf(start, volume, lines, version);
  if (record === undefined || files.size === 0) files.delete(VOLUME);
  else files.set(VOLUME, Buffer.from(formatVolumeRecord(record)));
  member.putImage({ ...image, files });
  if (start.isInitial) member.initialize();

  const { disk } = member.machine;
  disk.wipe("/conf/");
  member.isChangeable = start.reconfigEnabled;
  member.mayRunAlone = start.file === "alone";
  const by = { older: -1n, stored: 0n, newer: 1n << 32n }[
    /(\w+) version/u.exec(start.file)?.[1] ?? ""
  ];
  const dynamic = `/conf/zoo.cfg.dynamic.${(version + (by ?? 0n)).toString(16)}`;
  if (by !== undefined) disk.install(dynamic, lines.join("\n"));
  member.configure(by === undefined ? lines : [`dynamicConfigFile=${dynamic}`], start.bootstrap);
}

function linesOfFile({ file }: StartCase, stored: string[], member: Member): string[] {
  if (file === "current") return stored;
  if (file.startsWith("alone")) return linesOf([member]);
  const elsewhere = (sid: number): string => `server.${sid}=10.0.0.1${sid}:2888:3888;2181`;
  if (file === "outdated") return [...stored.slice(0, 2), elsewhere(3)];
  const host = file === "disjoint with a wildcard" ? "0.0.0.0" : "10.9.0.1";
  const others = file === "disjoint with other voters" ? [6, 7] : [2, 3];
  return [`server.1=${host}:2888:3888;2181`, ...others.map(elsewhere)];
}

function dataOf({ data }: StartCase, image: Image) {
  const { early, alone } = images!;
  const source = { short: early, "ran alone": alone }[data as string] ?? image;
  const files = new Map(data === "empty" ? [] : source.files);
  const logs = [...files.keys()].filter((path) => path.startsWith(`${DATA}/version-2/log.`));
  if (data === "without logs") for (const path of logs) files.delete(path);
  if (data === "corrupt") files.set(logs[0]!, Buffer.from(files.get(logs[0]!)!).fill(7, 40, 44));
  const volume = data === "ran alone" ? alone.volume : image.volume;
  return { files, volume: data === "discarded" ? withState(volume, "discarded") : volume };
}

function recordOf(
  { record }: StartCase,
  volume: VolumeRecord,
  lines: readonly string[],
  stored: bigint,
): VolumeRecord | undefined {
  const text = (version: bigint) => [...lines, `version=${version.toString(16)}`].join("\n");
  const adopted = { ...volume, memberLines: text(stored), owner: "copy" };
  return {
    deleted: undefined,
    "of 0.3.0": { ...volume, memberLines: undefined },
    "of 0.4.0": { ...volume, memberLines: undefined, owner: "1=10.0.0.1:3888" },
    "of the members": volume,
    "of this file": { ...volume, memberLines: text(0n) },
    adopted,
    unproven: { ...adopted, isUnproven: true },
  }[record];
}
