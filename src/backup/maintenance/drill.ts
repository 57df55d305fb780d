/**
 * The restore test: rebuilds the latest state in memory and stores it as the next base backup. This
 * verifies the archive and shortens later restores, without a snapshot from the ensemble.
 */
import { isFuture, toError } from "../../base/index.ts";
import { encodeSnapshotBody } from "../../wire/index.ts";
import { ArchiveReader } from "../archive/archive-reader.ts";
import { latestTimeUpTo, type Archive } from "../archive/archive.ts";
import { BaseWriter } from "../archive/base-writer.ts";
import type { Manifest } from "../archive/manifest-format.ts";
import { chainFrom } from "../archive/recovery-ranges.ts";
import { findOrigin } from "../archive/find-origin.ts";
import { rebuildTreeAt } from "../point-in-time/read-tree.ts";
import type { Rebuilt } from "../point-in-time/rebuild-tree.ts";
import { parseVerifiedName, verifiedName } from "../names/object-names-format.ts";
import { listNames, type ArchiveStore } from "../stores/store.ts";
import { mergeSegments } from "./merge-segments.ts";

export interface DrillOptions {
  readonly nowMs: number;
  /** Whether to add a base backup only if the log since the last one has outgrown its snapshot. */
  readonly isBaseOptional?: boolean;
}

export interface Drilled {
  /** The new base, or the newest one if there is no need for another. */
  readonly manifest: Manifest;
  readonly warnings: readonly string[];
}

/** Also notes the time of the restore test, and merges small segments. @throws BackupError */
export async function drill(
  store: ArchiveStore,
  ensemble: string,
  options: DrillOptions,
): Promise<Drilled> {
  const { nowMs } = options;
  const drilled = await renewBase(store, ensemble, options);
  const note = `${JSON.stringify({ time: new Date(nowMs).toISOString() })}\n`;
  await store.create(verifiedName(ensemble, nowMs), [Buffer.from(note)]);
  const warnings = [...drilled.warnings];
  const warn = (what: string) => (error: unknown) =>
    warnings.push(`${what}: ${toError(error).message}`);
  await removeOldNotes(store, ensemble, nowMs).catch(warn("Cannot delete old test records"));
  await mergeSegments(store, ensemble).catch(warn("Cannot merge segments"));
  return { ...drilled, warnings };
}

async function renewBase(
  store: ArchiveStore,
  ensemble: string,
  { nowMs, isBaseOptional = false }: DrillOptions,
): Promise<Drilled> {
  const target = { kind: "latest" } as const;
  const reader = await ArchiveReader.open(store, ensemble, target);
  const rebuilt = await rebuildTreeAt(reader, target);
  const { base, zxid, warnings } = rebuilt;
  const { archive } = reader;
  const logBytes = chainFrom(archive, base.exactFrom).reduce((sum, { bytes }) => sum + bytes, 0);
  const isWorth = !isBaseOptional || warnings.length > 0 || logBytes > base.snapshot.bytes;
  const isNew = zxid !== base.exactFrom && isWorth;
  return { manifest: isNew ? await writeBase(store, archive, rebuilt, nowMs) : base, warnings };
}

async function writeBase(
  store: ArchiveStore,
  archive: Archive,
  rebuilt: Rebuilt,
  beginMs: number,
): Promise<Manifest> {
  const { tree, zxid } = rebuilt;
  const origin = await findOrigin(store, archive);
  const lineage = { origin, follows: zxid, latestMs: latestTimeUpTo(archive, zxid) };
  const writer = new BaseWriter(store, { ensemble: archive.ensemble, zxid, beginMs, lineage });
  for (const node of tree.nodes()) writer.node(node);
  for (const chunk of encodeSnapshotBody(tree)) {
    if (writer.write(chunk)) continue;
    const drained = new Promise<void>((resolve) => {
      writer.onDrain(resolve);
    });
    await Promise.race([drained, writer.written]);
  }
  writer.end();
  return writer.finish({ timeMs: rebuilt.timeMs, isLeaderTime: rebuilt.isLeaderTime });
}

/** Deletes the records of earlier restore tests, and those dated in the future. */
async function removeOldNotes(store: ArchiveStore, ensemble: string, nowMs: number): Promise<void> {
  const earlier = (await listNames(store, `${ensemble}/verified`)).filter((name) => {
    const timeMs = parseVerifiedName(name) ?? nowMs;
    return timeMs < nowMs || isFuture(timeMs, nowMs);
  });
  for (const name of earlier) await store.remove(name);
}
