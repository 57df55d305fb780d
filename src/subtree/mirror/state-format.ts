/** What a mirror stores at its target: JSON objects with a format number. */
import { parseRecord } from "../../base/index.ts";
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

/** A node by which a source is recognised. */
export interface Landmark {
  readonly path: string;
  /** The zxid and the time of its creation. */
  readonly birth: string;
}

/** The source that the target is a copy of. */
export interface Origin {
  readonly root: string;
  readonly landmarks: readonly Landmark[];
}

/** The proof that the mirror has written a node. */
export interface Receipt {
  /** The node's `mzxid`; null if one transaction has written the node and the receipt. */
  readonly mzxid: string | null;
  /** The highest version of the ACL that the mirror has caused. */
  readonly aversion: number;
}

/** A node that is not copied as it should be. */
export interface Problem {
  readonly kind: "conflict" | "unreadable" | "refused";
  /** The path at the target. */
  readonly path: string;
  readonly reason: string;
}

/** What the active process publishes. */
export interface Progress {
  readonly process: string;
  /** All changes of the source up to this time are dealt with; null before the first full copy. */
  readonly caughtUpMs: number | null;
  readonly problemCount: number;
  /** The first of the problems. */
  readonly problems: readonly Problem[];
}

/** The stored objects by their names. */
export interface Stored {
  readonly switch: { readonly isStopped: boolean };
  readonly origin: Origin;
  readonly progress: Progress;
  readonly receipt: Receipt;
}

type Check = (value: unknown) => boolean;
type Shape = Readonly<Record<string, Check>>;

const isText: Check = (value) => typeof value === "string";

function listOf(shape: Shape): Check {
  return (value) => Array.isArray(value) && value.every((item) => fits(item, shape));
}

const shapes: { readonly [Name in keyof Stored]: Record<keyof Stored[Name], Check> } = {
  switch: { isStopped: (value) => typeof value === "boolean" },
  origin: { root: isText, landmarks: listOf({ path: isText, birth: isText }) },
  progress: {
    process: isText,
    caughtUpMs: (value) => value === null || Number.isFinite(value),
    problemCount: Number.isInteger,
    problems: listOf({ kind: isText, path: isText, reason: isText }),
  },
  receipt: { mzxid: (value) => value === null || isText(value), aversion: Number.isInteger },
};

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
  if (format === FORMAT && fits(value, shapes[name])) return value as unknown as Stored[Name];
  const found = typeof format === "number" && format !== FORMAT ? `format ${format}` : "other data";
  const expected = `expected a mirror's ${name} in format ${FORMAT}, found ${found}`;
  throw new MirrorError("state", `Cannot use '${path}' at the target: ${expected}`);
}

function fits(value: unknown, shape: Shape): boolean {
  if (typeof value !== "object" || value === null) return false;
  return Object.entries(shape).every(([key, check]) => check(Reflect.get(value, key)));
}
