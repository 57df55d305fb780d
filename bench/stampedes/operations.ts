/**
 * Every operation of the client protocol, on the widest parent or the largest subtree. An operation
 * of the table that has neither a request nor a reason here fails.
 */
import { OPERATIONS } from "../../src/wire/op-table.ts";
import { errorCodeName } from "../../src/wire/index.ts";
import { encodeCreate, encodeGetChildren, encodeMulti, encodeRequest } from "../raw-frames.ts";
import { encodeInt32 as int, encodeString as text } from "../raw-frames.ts";
import type { Stage, Survey } from "./each-turn.ts";
import { WIDE } from "./first-tree.ts";

const HEADER_BYTES = 12;
const PARTS = 1000;
const [ANY, NONE, ALL] = [int(-1), int(0), int(0x7fffffff)];
const [NO, YES] = [Buffer.of(0), Buffer.of(1)];
const [CONTAINER, WITH_TTL] = [4, 5];
const [ANY_WATCHER, RECURSIVE] = [int(3), int(1)];
const OPEN_ACL = [int(1), int(31), text("world"), text("anyone")];
const ANY_STAT = Buffer.alloc(68, 0xff);
const wide = text(WIDE);

function many<Item>(make: (index: number) => Item): Item[] {
  return Array.from({ length: PARTS }, (_, index) => make(index));
}

const create = (name: string, flags = 0) => [
  text(`${WIDE}/${name}`),
  NONE,
  ...OPEN_ACL,
  int(flags),
];
const partsOf = (frames: Buffer[]) => [encodeMulti(1, frames).subarray(HEADER_BYTES)];
const watches = [Buffer.alloc(8), int(PARTS), ...many((at) => text(`${WIDE}/${at}`)), NONE, NONE];

/** The fields of each request. They run in the order of the table. */
const BODIES: Readonly<Record<string, readonly Buffer[]>> = {
  create: create("a"),
  create2: create("b"),
  createContainer: create("c", CONTAINER),
  createTTL: [...create("d", WITH_TTL), NONE, ALL],
  delete: [text(`${WIDE}/a`), ANY],
  setData: [wide, NONE, ANY],
  setACL: [wide, ...OPEN_ACL, ANY],
  multi: partsOf(many((at) => encodeCreate(1, `${WIDE}/part-${at}`, Buffer.alloc(0)))),
  exists: [wide, YES],
  getData: [wide, YES],
  getACL: [wide],
  getChildren: [wide, NO],
  getChildren2: [wide, NO],
  getAllChildrenNumber: [text("/")],
  getEphemerals: [text("/")],
  whoAmI: [],
  multiRead: partsOf([encodeGetChildren(1, WIDE)]),
  addWatch: [wide, RECURSIVE],
  checkWatches: [wide, ANY_WATCHER],
  removeWatches: [wide, ANY_WATCHER],
  sync: [wide],
  setWatches: watches,
  setWatches2: [...watches, NONE, NONE],
  checkNotExists: [text(`${WIDE}/a`), ANY],
  createIfNotExists: create("e"),
  removeRecursive: [wide, ALL],
  checkStat: [wide, ANY, ANY_STAT],
  tryRemove: [text(`${WIDE}/e`), ANY],
  filteredList: [wide, NO, NO],
  filteredListWithStatsAndData: [wide, NO, NO, YES, YES],
  listRecursive: [text("/"), ALL],
};

const FIXED = "its work does not depend on the data";
const NO_REQUEST = "clients do not send it alone";

/** Why the other operations are not timed here. */
const LEFT_OUT: Readonly<Record<string, string>> = {
  closeSession: "see close and close-one",
  createSession: FIXED,
  reconfig: FIXED,
  ping: FIXED,
  auth: FIXED,
  sasl: FIXED,
  result: FIXED,
  deleteContainer: "see containers",
  feed: "it sends the tree as a snapshot does",
  changes: "it reads the log in limited batches",
  check: NO_REQUEST,
  notification: NO_REQUEST,
  error: NO_REQUEST,
};

async function send(name: string, code: number, { session }: Stage): Promise<string | undefined> {
  const body = BODIES[name];
  if (body === undefined) throw new Error("bench/stampedes/operations.ts has no request for it");
  const { errorCode } = await session.request(encodeRequest(1, code, body));
  return errorCode === 0 ? undefined : errorCodeName(errorCode);
}

/** On a small tree, `removeRecursive` succeeds, and leaves nothing for others. */
const timed = OPERATIONS.filter(({ name }) => !(name in LEFT_OUT)).toSorted(
  (left, right) =>
    Number(left.name === "removeRecursive") - Number(right.name === "removeRecursive"),
);

export const OPERATION_ITEMS: Survey = new Map(
  timed.map(({ name, code }) => [name, (stage) => send(name, code, stage)]),
);
