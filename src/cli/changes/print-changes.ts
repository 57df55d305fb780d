/** Prints the change sets of `ensemble changes`, as text or as JSON. */
import type { ChangeSet } from "../../client/index.ts";
import { formatHex, isSameAcl, type Acl, type Change } from "../../wire/index.ts";
import { formatFields, timeText } from "../shared/history/format-txn.ts";
import { dataToJson, formatJsonData, formatJsonText } from "../shared/output/json-line.ts";
import type { Output } from "../shared/output/output.ts";

const STARTS: Readonly<Record<Change["type"], string>> = {
  create: '{"type":"create","path":',
  setData: '{"type":"setData","path":',
  setAcl: '{"type":"setAcl","path":',
  delete: '{"type":"delete","path":',
};
const END = '],"isSnapshot":false,"hasHidden":false}\n';
const END_WITH_HIDDEN = '],"isSnapshot":false,"hasHidden":true}\n';

/** Consecutive transactions often share these parts. */
let lastStamp = { history: null as string | null, timeMs: NaN, json: "" };
let lastAcl = { acl: [] as readonly Acl[], json: ',"acl":[]' };

/** Prints a snapshot of any size, at the reader's pace. */
export function printSnapshot(
  set: ChangeSet,
  nodes: IteratorObject<Change>,
  output: Output,
): Promise<void> {
  const { zxid, history, isSnapshot, hasHidden } = set;
  const head = { zxid, history, time: null, isSnapshot, hasHidden, changes: [] };
  return output.longResult(head, nodes.map(changeToJson), toText(set, nodes));
}

export function printTransaction(set: ChangeSet, output: Output): void {
  output.streamResult(
    output.isJson ? toJson(set) : `${[...toText(set, set.changes)].join("\n")}\n`,
  );
}

/**
 * Written by hand: `formatJsonLine` would cost several times as much as reading the feed. Most of
 * the remaining cost is per piece that is joined, so the pieces are few and long.
 */
function toJson({ zxid, history, timeMs, changes, hasHidden }: ChangeSet): string {
  let json = `{"zxid":"${formatHex(zxid)}${stampToJson(history, timeMs)}`;
  let separator = "";
  for (const change of changes) {
    json += separator + changeToJson(change);
    separator = ",";
  }
  return json + (hasHidden ? END_WITH_HIDDEN : END);
}

/** Returns all between the zxid and the first change. */
function stampToJson(history: string | null, timeMs: number): string {
  if (timeMs !== lastStamp.timeMs || history !== lastStamp.history) {
    const time = timeMs === 0 ? "null" : `"${timeText(timeMs)}"`;
    // Unlike a template, `join` returns one piece.
    const json = ['","history":', formatJsonText(history), ',"time":', time, ',"changes":['].join(
      "",
    );
    lastStamp = { history, timeMs, json };
  }
  return lastStamp.json;
}

function changeToJson(change: Change): string {
  let json = STARTS[change.type] + formatJsonText(change.path);
  if ("data" in change)
    json += `,"data":${formatJsonData(change.data)},"version":${change.version}`;
  if ("acl" in change) json += aclFieldToJson(change.acl);
  if (change.type === "create") json += `,"ephemeralOwner":"${formatHex(change.ephemeralOwner)}"`;
  return `${json}}`;
}

function aclFieldToJson(acl: readonly Acl[]): string {
  if (!isSameAcl(acl, lastAcl.acl, { ordered: true })) {
    lastAcl = { acl, json: [',"acl":[', acl.map(aclToJson).join(","), "]"].join("") };
  }
  return lastAcl.json;
}

function aclToJson({ perms, id: { scheme, id } }: Acl): string {
  return `{"perms":${perms},"id":{"scheme":${formatJsonText(scheme)},"id":${formatJsonText(id)}}}`;
}

function* toText(set: ChangeSet, changes: Iterable<Change>): Generator<string> {
  const withoutTime = set.hasHidden ? "hidden changes" : "no changes";
  const time = set.timeMs === 0 ? withoutTime : timeText(set.timeMs);
  yield `${formatHex(set.zxid)} ${set.isSnapshot ? "snapshot" : time}`;
  for (const change of changes) {
    const value =
      "data" in change
        ? { version: change.version, data: change.data && dataToJson(change.data) }
        : {};
    const acl = change.type === "setAcl" ? { acl: change.acl } : {};
    yield `  ${change.type} ${formatFields({ path: change.path, ...value, ...acl })}`;
  }
}
