/** Three-way merges of values and ACLs. Each returns null if both sides changed the same part. */
import type { AclEntry, Value } from "../../api/tree.ts";
import { jsonError } from "./value-forms.ts";

export interface Sides<Content> {
  /** What both edits began with. */
  readonly base: Content;
  readonly mine: Content;
  readonly theirs: Content;
}

/** Replaces the base's parts from `from` up to, but without, `to`. */
interface Hunk {
  readonly from: number;
  readonly to: number;
  readonly text: string;
}

const AFTER_LINE = /(?<=\n)/u;
/** JSON often is a single line, so it is also split between its members. */
const AFTER_LINE_OR_MEMBER = /(?<=\n)|(?<=, ?)(?=")/u;
/** Beyond this product of lengths, all from the first to the last difference is one change. */
const DIFF_CELLS_MAX = 4_000_000;

export function mergeValues({ base, mine, theirs }: Sides<Value>): Value | null {
  const whole = pickChanged({ base, mine, theirs }, isSameValue);
  if (whole !== null) return whole;
  const all = [base, mine, theirs];
  if (all.some(({ encoding }) => encoding === "base64")) return null;
  const isJson = all.every(({ content }) => jsonError(content) === null);
  const split = ({ content }: Value) => content.split(isJson ? AFTER_LINE_OR_MEMBER : AFTER_LINE);
  const content = mergeParts({ base: split(base), mine: split(mine), theirs: split(theirs) });
  if (content === null || (isJson && jsonError(content) !== null)) return null;
  // The editor cannot change the line endings.
  return { encoding: theirs.encoding, content };
}

export function isSameValue(one: Value, other: Value): boolean {
  return one.encoding === other.encoding && one.content === other.content;
}

/** Merges the entries of each identity as a whole, so that no revoked identity comes back. */
export function mergeAcls({ base, mine, theirs }: Sides<readonly AclEntry[]>): AclEntry[] | null {
  const identityOf = ({ scheme, id }: AclEntry): string => `${scheme}:${id}`;
  const group = (acl: readonly AclEntry[]) => Map.groupBy(acl, identityOf);
  const groups = { base: group(base), mine: group(mine), theirs: group(theirs) };
  const merged: AclEntry[] = [];
  for (const identity of new Set([...theirs, ...mine].map(identityOf))) {
    const of = (side: keyof typeof groups) => groups[side].get(identity) ?? [];
    const sides = { base: of("base"), mine: of("mine"), theirs: of("theirs") };
    const entries = pickChanged(sides, (one, other) => permsOf(one) === permsOf(other));
    if (entries === null) return null;
    merged.push(...entries);
  }
  return merged;
}

function permsOf(entries: readonly AclEntry[]): string {
  return [...new Set(entries.flatMap(({ perms }) => perms.split("")))].sort().join("");
}

/** Returns the side that has changed; null if both have, and differently. */
function pickChanged<Content>(
  { base, mine, theirs }: Sides<Content>,
  isSame: (one: Content, other: Content) => boolean,
): Content | null {
  if (isSame(mine, base) || isSame(mine, theirs)) return theirs;
  return isSame(theirs, base) ? mine : null;
}

function mergeParts({ base, mine, theirs }: Sides<readonly string[]>): string | null {
  const hunks = [...diff(base, mine), ...diff(base, theirs)];
  hunks.sort((one, other) => one.from - other.from || one.to - other.to);
  let merged = "";
  let last: Hunk | undefined;
  for (const hunk of hunks) {
    if (last?.from === hunk.from && last.to === hunk.to && last.text === hunk.text) continue;
    if (last !== undefined && collide(last, hunk)) return null;
    merged += base.slice(last?.to ?? 0, hunk.from).join("") + hunk.text;
    last = hunk;
  }
  return merged + base.slice(last?.to ?? 0).join("");
}

/** Neighbouring parts may change apart, but an insertion beside a change has no certain place. */
function collide(first: Hunk, second: Hunk): boolean {
  const hasInsertion = first.from === first.to || second.from === second.to;
  return second.from < first.to || (second.from === first.to && hasInsertion);
}

/** Returns the changes that keep a longest common subsequence. */
function diff(base: readonly string[], edited: readonly string[]): Hunk[] {
  const shorter = Math.min(base.length, edited.length);
  let head = 0;
  while (head < shorter && base[head] === edited[head]) head += 1;
  let tail = 0;
  while (head + tail < shorter && base.at(-1 - tail) === edited.at(-1 - tail)) tail += 1;
  const before = base.slice(head, base.length - tail);
  const after = edited.slice(head, edited.length - tail);
  const hunks: Hunk[] = [];
  let row = 0;
  let column = 0;
  const end = [before.length, after.length] as const;
  for (const [keptRow, keptColumn] of [...findCommon(before, after), end]) {
    if (keptRow > row || keptColumn > column) {
      const text = after.slice(column, keptColumn).join("");
      hunks.push({ from: head + row, to: head + keptRow, text });
    }
    [row, column] = [keptRow + 1, keptColumn + 1];
  }
  return hunks;
}

/** Yields both indexes of each part of a longest common subsequence. */
function* findCommon(
  before: readonly string[],
  after: readonly string[],
): Generator<readonly [number, number]> {
  if (before.length * after.length > DIFF_CELLS_MAX) return;
  const width = after.length + 1;
  const lengths = new Uint16Array((before.length + 1) * width);
  const lengthFrom = (row: number, column: number): number => lengths[row * width + column]!;
  for (let row = before.length - 1; row >= 0; row--) {
    for (let column = after.length - 1; column >= 0; column--) {
      lengths[row * width + column] =
        before[row] === after[column]
          ? lengthFrom(row + 1, column + 1) + 1
          : Math.max(lengthFrom(row + 1, column), lengthFrom(row, column + 1));
    }
  }
  for (let row = 0, column = 0; row < before.length && column < after.length;) {
    if (before[row] === after[column]) yield [row++, column++];
    else if (lengthFrom(row + 1, column) >= lengthFrom(row, column + 1)) row += 1;
    else column += 1;
  }
}
