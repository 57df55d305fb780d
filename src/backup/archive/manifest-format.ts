/** The base backup manifest: its contents, their checksums, and the history it belongs to. */
import { createHash } from "node:crypto";
import * as v from "valibot";
import { TIME, ZXID } from "../../subtree/index.ts";
import { formatHex } from "../../wire/index.ts";
import { parseBaseName } from "../names/object-names-format.ts";
import { ORIGIN, type Origin } from "./origin.ts";
import type { Stamps } from "./stamps.ts";

const PART = v.object({
  name: v.string(),
  bytes: v.number(),
  /** Null for an encrypted object, whose authentication tags detect any change. */
  sha256: v.nullable(v.string()),
});

/** A part of a base backup: an object beside the manifest. */
export type BasePart = Readonly<v.InferOutput<typeof PART>>;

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

/** The fields that all formats have. */
const BASE = v.object({
  zxid: ZXID,
  exactFrom: ZXID,
  time: TIME,
  isLeaderTime: v.optional(v.boolean(), false),
  nodeCount: v.number(),
  dataBytes: v.exactOptional(v.number()),
  snapshot: PART,
  log: v.nullable(PART),
});

const STAMPS = v.pipe(
  v.optional(v.string(), ""),
  v.transform((text) => (text.match(/\d+/gu) ?? []).map(Number)),
);

/** The fields that format 2 adds. */
const HISTORY = v.pipe(
  v.object({
    origin: ORIGIN,
    follows: ZXID,
    latestTime: TIME,
    restoredAt: ZXID,
    sampleStamps: STAMPS,
    oldestStamps: STAMPS,
  }),
  v.transform(({ origin, follows, latestTime, restoredAt, sampleStamps, oldestStamps }) => ({
    lineage: { origin, follows, latestMs: latestTime },
    stamps: { restoredAt, sample: sampleStamps, oldest: oldestStamps },
  })),
);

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
  const { time, isLeaderTime, snapshot, log, ...base } = readFields(BASE, content);
  if (base.zxid !== parseBaseName(name)?.zxid) throw new TypeError(OTHER_BASE);
  if (log === null && base.exactFrom !== base.zxid) {
    throw new TypeError("its two zxids differ without a log");
  }
  return {
    ...base,
    timeMs: time,
    isLeaderTime: isOld ? log !== null : isLeaderTime,
    snapshot: resolvePart(snapshot, name),
    log: log && resolvePart(log, name),
    ...(isOld ? { lineage: null, stamps: null } : readFields(HISTORY, content)),
  };
}

function readFields<Fields>(schema: v.GenericSchema<unknown, Fields>, content: object): Fields {
  const result = v.safeParse(schema, content);
  if (result.success) return result.output;
  const [issue] = result.issues;
  throw new TypeError(`its field '${v.getDotPath(issue) ?? ""}' is invalid: ${issue.received}`);
}

function checksumOf(content: object): string {
  return createHash("sha256").update(JSON.stringify(content)).digest("hex");
}

function folderOf(name: string): string {
  return name.slice(0, name.lastIndexOf("/") + 1);
}

/** Resolves a part relative to its manifest, because the history may have been renamed. */
function resolvePart(part: BasePart, manifest: string): BasePart {
  const name = manifest.slice(0, manifest.indexOf("/")) + part.name.slice(part.name.indexOf("/"));
  if (folderOf(name) !== folderOf(manifest)) throw new TypeError(OTHER_BASE);
  return { ...part, name };
}
