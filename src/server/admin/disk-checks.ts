/**
 * Readiness checks of the disk: whether it is full or stalled, or its history was damaged. The
 * storage and the queue in front of it provide the numbers. This file turns them into causes with
 * messages.
 */
import type { Storage } from "../../storage/index.ts";
import type { DiskCondition } from "../replica/disk-space.ts";
import type { ReadinessCause, ReadinessCheck } from "./readiness.ts";

const full: ReadinessCause = {
  code: "disk-full",
  message: "The disk is full: nothing can be acknowledged",
};

const quarantined: ReadinessCause = {
  code: "resyncing-after-damage",
  message:
    "The history on the disk was damaged and is moved aside: the server has no vote until a " +
    "leader has given it all. Its log says what was damaged, and where it is now",
};

/** Creates the check for a damaged history, for a server whose storage is open. */
export function quarantineCheck(storage: Storage): ReadinessCheck {
  return () => (storage.isDamaged ? quarantined : null);
}

/** Returns a cause if the disk is full, or has been stalled for `stallLimitMs`; otherwise null. */
export function diskCause(condition: DiskCondition, stallLimitMs: number): ReadinessCause | null {
  if (condition.isFull) return full;
  if (condition.syncingForMs < stallLimitMs) return null;
  const seconds = Math.round(condition.syncingForMs / 1000);
  return {
    code: "disk-stalled",
    message: `The disk has been busy with one write for ${seconds} s`,
  };
}
