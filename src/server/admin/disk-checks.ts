/** Readiness checks for a full or stalled disk, and for corrupt history. */
import type { Storage } from "../../storage/index.ts";
import type { DiskCondition } from "../replica/disk-space.ts";
import type { ReadinessCause, ReadinessCheck } from "./readiness.ts";

const full: ReadinessCause = {
  code: "disk-full",
  message: "The disk is full: nothing can be acknowledged. Check space and inodes (df -h, df -i)",
};

const quarantined: ReadinessCause = {
  code: "resyncing-after-damage",
  message:
    "Corrupt files were quarantined: the server cannot vote until it has resynced from a leader. " +
    "Its log names the files and their new location",
};

/** Creates the check for corrupt history, for a server whose storage is open. */
export function quarantineCheck(storage: Storage): ReadinessCheck {
  return () => (storage.isDamaged ? quarantined : null);
}

/** Returns a cause if the disk is full or stalled; otherwise null. */
export function diskCause(condition: DiskCondition): ReadinessCause | null {
  if (condition.isFull) return full;
  if (condition.stalledForMs === 0) return null;
  const seconds = Math.round(condition.stalledForMs / 1000);
  return {
    code: "disk-stalled",
    message: `A disk write has been blocked for ${seconds} s`,
  };
}
