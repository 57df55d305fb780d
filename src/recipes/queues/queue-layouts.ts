/** The nodes of queues as Curator and kazoo write them. Items are in the order of their names. */
import { checkArgument, is } from "../../client/index.ts";
import { joinPath } from "../../wire/index.ts";

/**
 * The znode layout. "curator": `DistributedQueue`, `DistributedPriorityQueue` or
 * `DistributedDelayQueue`; "curator-simple": `SimpleDistributedQueue`; "kazoo": `LockingQueue`;
 * "kazoo-simple": `Queue`.
 */
export type QueueLayoutName = "curator" | "curator-simple" | "kazoo" | "kazoo-simple";

/** Which item comes first: the oldest, that of the lowest `priority`, or the first one due. */
export type QueueOrder = "fifo" | "priority" | "delay";

/** The nodes of one kind of queue. */
export interface QueueLayout {
  /** Returns the parent paths of the items and of their claims. */
  readonly folders: (path: string) => readonly [items: string, claims: string];
  /** The beginning of the name of each item. */
  readonly prefix: string;
  /** For each order of the layout: returns what follows the prefix for a priority or delay. */
  readonly ranks: Partial<Record<QueueOrder, (rank?: number) => string>>;
  /** Returns the data of a node with these messages. */
  readonly encode: (messages: readonly Buffer[]) => Buffer;
  /** Returns the messages in a node; null when its data has another format. */
  readonly decode: (data: Buffer) => Buffer[] | null;
}

/** Appended to the queue path to form the default claims path. */
export const CLAIMS_SUFFIX = "-claims";
/** Begins the name of the node that a consumer keeps beside its claim. */
export const TICKET_PREFIX = "ticket-";
/** The name of a waiter's protected sequential node, under the claims path. */
export const WAITER_NAME = "waiter-";
const WAITER = /^_c_[\da-f-]{36}-waiter-(-?\d+)$/u;
/** Matches a postponement under the claims path: the due time and the item name. */
const POSTPONEMENT = /^later-([\dA-F]+)-(.+)$/u;
/** The digits that a server appends to the name of a sequential node. */
export const SEQUENCE_DIGITS = 10;

/** Curator's frames: a version, then a mark and a length before each message, then an end mark. */
const FRAMES_VERSION = Buffer.of(0, 1, 0, 1);
const MESSAGE_MARK = 1;
const END_MARK = 2;
const FRAME_HEADER_BYTES = 5;
/** Ten years. The names of Curator's items sort by time while that has 11 hexadecimal digits. */
const DELAY_MS_MAX = 10 * 365 * 86_400_000;
const CLOCK_SKEW_MS_MAX = 86_400_000;

const simple = {
  folders: (path) => [path, path + CLAIMS_SUFFIX],
  encode: (messages) => Buffer.concat(messages),
  decode: (data) => [data],
} satisfies Partial<QueueLayout>;

const kazoo: QueueLayout = {
  ...simple,
  prefix: "entry-",
  ranks: { fifo: kazooRank, priority: kazooRank },
};

export const queueLayouts: Readonly<Record<QueueLayoutName, QueueLayout>> = {
  curator: {
    folders: simple.folders,
    prefix: "queue-",
    ranks: {
      fifo: () => "",
      priority: (priority = 0) =>
        hex(2 ** 32 + within("priority", priority, -(2 ** 31), 2 ** 31 - 1)).padStart(9, "0"),
      delay: (delayMs = 0) => `|${hex(Date.now() + within("delayMs", delayMs, 0, DELAY_MS_MAX))}|`,
    },
    encode: encodeFrames,
    decode: decodeFrames,
  },
  "curator-simple": { ...simple, prefix: "qn-", ranks: { fifo: () => "" } },
  kazoo: { ...kazoo, folders: (path) => [joinPath(path, "entries"), joinPath(path, "taken")] },
  "kazoo-simple": kazoo,
};

/** Returns the number at the end of a sequential node's name; null if there is none. */
export function sequenceNumberOf(name: string): number | null {
  const digits = name.slice(-SEQUENCE_DIGITS);
  return /^\d+$/u.test(digits) ? Number(digits) : null;
}

/** Whether an item has more than its number in its name, so that a newer one may sort before it. */
export function hasRank({ prefix }: QueueLayout, name: string): boolean {
  return name.length !== prefix.length + SEQUENCE_DIGITS || sequenceNumberOf(name) === null;
}

/** Returns when an item is due, in ms since 1970; 0 if it has no delay. */
export function dueMsOf(name: string): number {
  return Number.parseInt(/\|([\dA-F]+)\|/u.exec(name)?.[1] ?? "0", 16);
}

/** Like `dueMsOf`, but takes an impossible time for an id of Curator's `DistributedIdQueue`. */
export function plausibleDueMsOf(name: string): number {
  const dueMs = dueMsOf(name);
  return dueMs <= Date.now() + DELAY_MS_MAX + CLOCK_SKEW_MS_MAX ? dueMs : 0;
}

/** Whether a child of the claims path is one of this library's own nodes. */
export function isBookkeepingNode(name: string): boolean {
  return name.startsWith(TICKET_PREFIX) || WAITER.test(name) || POSTPONEMENT.test(name);
}

/** Returns the consumers that wait, in their order. */
export function waitersAmong(names: readonly string[]): string[] {
  const numberOf = (name: string): number => Number(WAITER.exec(name)?.[1]);
  const waiters = names.filter((name) => WAITER.test(name)).sort();
  return waiters.sort((one, other) => numberOf(one) - numberOf(other));
}

/** A node that keeps this library's consumers from an item until it is due. */
export interface Postponement {
  readonly name: string;
  readonly item: string;
  /** In ms since 1970. */
  readonly dueMs: number;
}

/** @throws ZkError `badArguments` */
export function postponementName(item: string, delayMs: number): string {
  checkArgument("release the item", "delayMs", delayMs, is.integer(0, DELAY_MS_MAX));
  return `later-${hex(Date.now() + delayMs)}-${item}`;
}

export function postponementsAmong(names: readonly string[]): Postponement[] {
  return names.flatMap((name) => {
    const [, due, item] = POSTPONEMENT.exec(name) ?? [];
    return item === undefined ? [] : [{ name, item, dueMs: Number.parseInt(due ?? "", 16) }];
  });
}

function kazooRank(priority = 100): string {
  return `${String(within("priority", priority, 0, 999)).padStart(3, "0")}-`;
}

function hex(value: number): string {
  return value.toString(16).toUpperCase();
}

function within(option: string, value: number, min: number, max: number): number {
  checkArgument("add to the queue", option, value, is.integer(min, max));
  return value;
}

function encodeFrames(messages: readonly Buffer[]): Buffer {
  const frames = messages.flatMap((message) => {
    const header = Buffer.alloc(FRAME_HEADER_BYTES, MESSAGE_MARK);
    header.writeUInt32BE(message.length, 1);
    return [header, message];
  });
  return Buffer.concat([FRAMES_VERSION, ...frames, Buffer.of(END_MARK)]);
}

function decodeFrames(data: Buffer): Buffer[] | null {
  let at = FRAMES_VERSION.length;
  if (!data.subarray(0, at).equals(FRAMES_VERSION)) return null;
  const messages: Buffer[] = [];
  while (data[at] === MESSAGE_MARK && at + FRAME_HEADER_BYTES <= data.length) {
    const start = at + FRAME_HEADER_BYTES;
    at = start + data.readUInt32BE(at + 1);
    messages.push(data.subarray(start, at));
  }
  return data[at] === END_MARK ? messages : null;
}
