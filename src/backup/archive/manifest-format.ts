/** The base backup manifest: its contents, their checksums, and the history it belongs to. */
import { createHash } from "node:crypto";
import { formatHex } from "../../wire/index.ts";
import { parseBaseName } from "../names/object-names-format.ts";
import { readOrigin, type Origin } from "./origin.ts";
import type { Stamps } from "./stamps.ts";

/** A part of a base backup: an object beside the manifest. */
export interface BasePart {
  readonly name: string;
  readonly bytes: number;
  /** Null for an encrypted object, whose authentication tags detect any change. */
  readonly sha256: string | null;
}

/** What ties a base backup to its history. */
export interface Lineage {
  readonly origin: Origin;
  /** The newest transaction that the history had before this base; 0 for its first base. */
  readonly follows: bigint;
  /** The latest time of any transaction up to this base. Clocks may have gone back since. */
  readonly latestMs: number;
}

export interface Manifest {
  /** Zxid that the snapshot is named after. */
  readonly zxid: bigint;
  /**
   * The first zxid at which the base backup is consistent. The snapshot is fuzzy, and needs the
   * transactions up to this one.
   */
  readonly exactFrom: bigint;
  readonly timeMs: number;
  /** Whether `timeMs` is that of the transaction `exactFrom`, and not of an archiver's clock. */
  readonly isLeaderTime: boolean;
  readonly nodeCount: number;
  /** The uncompressed size of the snapshot. Absent up to 0.3.0. */
  readonly dataBytes?: number;
  readonly snapshot: BasePart;
  /** Null if the snapshot is exact by itself. */
  readonly log: BasePart | null;
  /** Both are null in format 1 (0.1.0). */
  readonly lineage: Lineage | null;
  readonly stamps: Stamps | null;
}

const FORMAT = 2;
const OTHER_BASE = "it belongs to another base backup";

/** Returns when a base backup was begun, by the clock of its writer. */
export function beginOf({ snapshot, timeMs }: Manifest): number {
  return parseBaseName(snapshot.name)?.beginMs ?? timeMs;
}

/** Returns the names of all objects of a base backup, the manifest first. */
export function objectsOf(base: Manifest): string[] {
  return [`${folderOf(base.snapshot.name)}manifest.json`, ...partsOf(base).map(({ name }) => name)];
}

export function partsOf({ snapshot, log }: Manifest): BasePart[] {
  return log === null ? [snapshot] : [snapshot, log];
}

export function formatManifest(manifest: Manifest & { lineage: Lineage; stamps: Stamps }): string {
  const { zxid, exactFrom, timeMs, isLeaderTime, nodeCount, snapshot, log, lineage } = manifest;
  const { sample, oldest, restoredAt } = manifest.stamps;
  const content = {
    format: FORMAT,
    zxid: formatHex(zxid),
    exactFrom: formatHex(exactFrom),
    time: new Date(timeMs).toISOString(),
    isLeaderTime,
    nodeCount,
    dataBytes: manifest.dataBytes,
    snapshot,
    log,
    origin: lineage.origin,
    follows: formatHex(lineage.follows),
    latestTime: new Date(lineage.latestMs).toISOString(),
    restoredAt: formatHex(restoredAt),
    sampleStamps: sample.join(" "),
    oldestStamps: oldest.join(" "),
  };
  return `${JSON.stringify({ ...content, sha256: checksumOf(content) }, null, 2)}\n`;
}

/** @throws SyntaxError or TypeError when `text` is no manifest of the base that `name` names. */
export function parseManifest(text: string, name: string): Manifest {
  const { sha256, ...content } = { ...(JSON.parse(text) as Record<string, unknown>) };
  const { format } = content;
  if (format !== 1 && format !== FORMAT) {
    throw new TypeError(`it has format ${String(format)}: expected 1 or ${FORMAT}`);
  }
  const isOld = format === 1 && sha256 === undefined;
  if (!isOld && sha256 !== checksumOf(content)) throw new TypeError("wrong checksum");
  const zxid = readZxid(content["zxid"]);
  if (zxid !== parseBaseName(name)?.zxid) throw new TypeError(OTHER_BASE);
  const log = content["log"] === null ? null : readPart(content["log"], name);
  const exactFrom = readZxid(content["exactFrom"]);
  if (log === null && exactFrom !== zxid) throw new TypeError("its two zxids differ without a log");
  return {
    zxid,
    exactFrom,
    timeMs: readTime(content["time"]),
    isLeaderTime: isOld ? log !== null : content["isLeaderTime"] === true,
    nodeCount: Number(content["nodeCount"]),
    ...("dataBytes" in content && { dataBytes: Number(content["dataBytes"]) }),
    snapshot: readPart(content["snapshot"], name),
    log,
    lineage: isOld ? null : readLineage(content),
    stamps: isOld ? null : readStamps(content),
  };
}

function checksumOf(content: object): string {
  return createHash("sha256").update(JSON.stringify(content)).digest("hex");
}

function folderOf(name: string): string {
  return name.slice(0, name.lastIndexOf("/") + 1);
}

function readLineage({ origin, follows, latestTime }: Record<string, unknown>): Lineage {
  return { origin: readOrigin(origin), follows: readZxid(follows), latestMs: readTime(latestTime) };
}

function readStamps({ restoredAt, sampleStamps, oldestStamps }: Record<string, unknown>): Stamps {
  const read = (value: unknown): number[] => (String(value).match(/\d+/gu) ?? []).map(Number);
  return {
    restoredAt: readZxid(restoredAt),
    sample: read(sampleStamps),
    oldest: read(oldestStamps),
  };
}

function readZxid(value: unknown): bigint {
  if (typeof value === "string" && /^0x[0-9a-f]{1,16}$/u.test(value)) return BigInt(value);
  throw new TypeError(`expected a zxid, found ${JSON.stringify(value)}`);
}

function readTime(value: unknown): number {
  const timeMs = typeof value === "string" ? Date.parse(value) : Number.NaN;
  if (Number.isNaN(timeMs)) throw new TypeError(`expected a time, found ${JSON.stringify(value)}`);
  return timeMs;
}

/** Resolves a part relative to its manifest, because the history may have been renamed. */
function readPart(value: unknown, manifest: string): BasePart {
  const { name, bytes, sha256 } = (value ?? {}) as Partial<BasePart>;
  const isSum = sha256 === null || typeof sha256 === "string";
  if (typeof name === "string" && typeof bytes === "number" && isSum) {
    const beside = manifest.slice(0, manifest.indexOf("/")) + name.slice(name.indexOf("/"));
    if (folderOf(beside) !== folderOf(manifest)) throw new TypeError(OTHER_BASE);
    return { name: beside, bytes, sha256 };
  }
  throw new TypeError(`expected a base backup object, found ${JSON.stringify(value)}`);
}
