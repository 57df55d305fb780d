/** What a mirror stores at its target: JSON objects with a format number. */
import * as v from "valibot";
import { parseRecord, type DeepReadonly } from "../../base/index.ts";
import { isZooKeeperPath } from "../../wire/index.ts";
import { subpathIn } from "../subtree-format.ts";
import { MirrorError } from "./mirror-error.ts";

const FORMAT = 1;

/** The node with the states of all mirrors into an ensemble. */
export const STATES_PATH = "/ensemble-mirror";

/** Whether a path belongs to the servers or to the mirrors. Such nodes are never copied. */
export function isReserved(path: string): boolean {
  return isZooKeeperPath(path) || subpathIn(STATES_PATH, path) !== null;
}

const INTEGER = v.pipe(v.number(), v.integer());

/** A node by which a source is recognised. */
const LANDMARK = v.object({
  path: v.string(),
  /** The zxid and the time of its creation. */
  birth: v.string(),
});

/** A node that is not copied as it should be. */
const PROBLEM = v.object({
  /** Any text is accepted, so that a later release may add kinds. */
  kind: v.custom<"conflict" | "unreadable" | "refused">((kind) => typeof kind === "string"),
  /** The path at the target. */
  path: v.string(),
  reason: v.string(),
});

/** The stored objects by their names. */
const SCHEMAS = {
  switch: v.object({ isStopped: v.boolean() }),
  /** The source that the target is a copy of. */
  origin: v.object({
    root: v.string(),
    landmarks: v.array(LANDMARK),
    /** The `mzxid` of `MARK_PATH`. Absent if that is unreadable, or if 0.6.0 wrote this. */
    restoreMark: v.optional(v.string()),
    /** Present if the mirror has no filters. */
    isWhole: v.optional(v.literal(true)),
  }),
  /** What the active process publishes. */
  progress: v.object({
    process: v.string(),
    /** All changes of the source up to this time are handled; null before the first full copy. */
    caughtUpMs: v.nullable(v.pipe(v.number(), v.finite())),
    problemCount: INTEGER,
    /** The first of the problems. */
    problems: v.array(PROBLEM),
  }),
  /** The proof that the mirror has written a node. */
  receipt: v.object({
    /** The node's `mzxid`; null if one transaction has written the node and the receipt. */
    mzxid: v.nullable(v.string()),
    /** The highest version of the ACL that the mirror has caused. */
    aversion: INTEGER,
  }),
};

export type Stored = {
  readonly [Name in keyof typeof SCHEMAS]: DeepReadonly<v.InferOutput<(typeof SCHEMAS)[Name]>>;
};
export type Origin = Stored["origin"];
export type Progress = Stored["progress"];
export type Problem = Progress["problems"][number];
export type Receipt = Stored["receipt"];

export function describeProblem({ kind, path, reason }: Problem): string {
  return `${kind} '${path}': ${reason}`;
}

export function encodeStored(value: Stored[keyof Stored]): string {
  return JSON.stringify({ format: FORMAT, ...value });
}

/** @throws MirrorError `state` for another format or corrupt data. */
export function decodeStored<Name extends keyof Stored>(
  name: Name,
  path: string,
  data: Buffer | null,
): Stored[Name] {
  const { format, ...value } = parseRecord(String(data));
  if (format === FORMAT && v.is(SCHEMAS[name], value)) return value as Stored[Name];
  const found = typeof format === "number" && format !== FORMAT ? `format ${format}` : "other data";
  const expected = `expected a mirror's ${name} in format ${FORMAT}, found ${found}`;
  throw new MirrorError("state", `Cannot use '${path}' at the target: ${expected}`);
}
