/** The servers that a history came from. A copy of their disks differs only in its addresses. */
import * as v from "valibot";
import type { DeepReadonly } from "../../base/index.ts";
import { readWhole, type ArchiveStore } from "../stores/store.ts";
import { isUnavailable } from "./store-failures.ts";

export const ORIGIN = v.object({
  /** The identity of the history. Null for ZooKeeper servers. */
  historyId: v.nullable(v.string()),
  /** `host:port` of each voter's quorum port, or the port and directory of a standalone server. */
  members: v.array(v.string()),
});

export type Origin = DeepReadonly<v.InferOutput<typeof ORIGIN>>;

export const UNKNOWN_ORIGIN: Origin = { historyId: null, members: [] };

export function originOf({ historyId, members }: Origin): Origin {
  return { historyId, members };
}

/** Whether both have an identity, and it is not the same. */
export function hasOtherId(left: Origin, right: Origin): boolean {
  return left.historyId !== null && right.historyId !== null && left.historyId !== right.historyId;
}

/** Whether the members of both are known, and none is in both. */
export function hasOtherMembers({ members: left }: Origin, { members: right }: Origin): boolean {
  return left.length > 0 && right.length > 0 && !left.some((member) => right.includes(member));
}

/** Returns the content of a note that names an origin. */
export function formatOrigin(origin: Origin): Buffer {
  return Buffer.from(`${JSON.stringify({ format: 2, ...origin })}\n`);
}

/** Returns null if the note is missing or corrupt. No recovery point depends on it. */
export async function readOriginNote(store: ArchiveStore, name: string): Promise<Origin | null> {
  try {
    return v.parse(ORIGIN, JSON.parse((await readWhole(store, name)).toString("utf8")));
  } catch (error) {
    if (isUnavailable(error)) throw error;
    return null;
  }
}
