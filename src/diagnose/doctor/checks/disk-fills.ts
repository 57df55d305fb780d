/** Finds disks that are full or will be: purging is off, the tree grows, or no snapshot fits. */
import type { FolderReport } from "../../../admin/index.ts";
import { formatBytes, formatDuration } from "../../../base/index.ts";
import { LIMITS } from "../../../health/index.ts";
import { asAlert, error, gap, given, optional, subjectsOf, warning } from "../check.ts";
import type { Check, Outcome } from "../check.ts";
import { UnavailableFact, type Settings, type Subject } from "../facts.ts";
import { textOf } from "../settings.ts";

const DAY_MS = 86_400_000;
const MORE_SPACE = "Expand the volume, or remove other files from it";

export const diskFills: Check = {
  name: "disk-fills",
  passMessage: "old files are purged, and the disks have enough free space",
  run: (facts) =>
    subjectsOf(facts).flatMap((subject) => [
      ...given(subject, subject.settings, (settings) => evaluatePurge(subject, settings)),
      ...given(subject, subject.host, ({ folders }) =>
        asAlert(
          "EnsembleVolumeFills",
          folders.flatMap((folder) => evaluateSpace(subject, folder)),
        ),
      ),
    ]),
};

function purges(settings: Settings): boolean {
  return Number(textOf(settings, "autopurge.purgeInterval")) > 0;
}

function evaluatePurge(subject: Subject, settings: Settings): Outcome[] {
  if (purges(settings)) return [];
  const forecasts = (optional(subject.host)?.folders ?? []).flatMap(
    (folder) => forecast(folder, folder.history.writtenBytesPerDay, 10 * 365) ?? [],
  );
  const effect = [...new Set(forecasts)].join("; ") || "snapshots and logs pile up";
  const fix = "Set autopurge.purgeInterval=1, and restart the server";
  return [error(subject, `Purging is off (autopurge.purgeInterval=0): ${effect}`, fix)];
}

function evaluateSpace(subject: Subject, folder: FolderReport): Outcome[] {
  const { space, history } = folder;
  if (space === null) {
    return [
      gap(subject, new UnavailableFact(`${diskOf(folder)} reports no size`, "look at it with df")),
    ];
  }
  const settings = optional(subject.settings);
  const free = `${diskOf(folder)} has ${formatBytes(space.freeBytes)} free`;
  const stepBytes = settings ? Number(textOf(settings, "preAllocSize")) * 1024 : 0;
  const neededBytes = history.snapshotBytes + stepBytes;
  if (space.freeBytes < neededBytes) {
    const need = `the next snapshot and log need ${formatBytes(neededBytes)}`;
    return [error(subject, `The disk at ${free}, but ${need}`, MORE_SPACE)];
  }
  if (space.freeBytes < space.totalBytes * LIMITS.diskFree.share) {
    const problem = `The disk at ${free}, of ${formatBytes(space.totalBytes)}`;
    return [warning(subject, problem, MORE_SPACE)];
  }
  if (settings === undefined || !purges(settings)) return [];
  // One more snapshot is written before the oldest one is removed.
  const copies = Math.max(3, Number(textOf(settings, "autopurge.snapRetainCount"))) + 1;
  const full = forecast(
    folder,
    (history.snapshotGrowthBytesPerDay ?? 0) * copies,
    LIMITS.diskFree.earlyDays,
  );
  const fix = "Delete unneeded znodes, or expand the volume";
  return full === null ? [] : [warning(subject, `Snapshots are growing: ${full}`, fix)];
}

function forecast(folder: FolderReport, bytesPerDay: number | null, daysMax: number) {
  if (folder.space === null || bytesPerDay === null || bytesPerDay <= 0) return null;
  const days = folder.space.freeBytes / bytesPerDay;
  if (days > daysMax) return null;
  const rate = `${formatBytes(bytesPerDay)} a day`;
  return `at ${rate}, the disk at ${diskOf(folder)} fills up in ${formatDuration(days * DAY_MS)}`;
}

function diskOf({ mount, path }: FolderReport): string {
  return mount?.point ?? path;
}
