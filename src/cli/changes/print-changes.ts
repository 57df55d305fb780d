/** Prints the change sets of `ensemble changes`, as text or as JSON. */
import type { ChangeSet } from "../../client/index.ts";
import { formatHex, isSameAcl, type Acl, type Change } from "../../wire/index.ts";
import { formatFields, timeText } from "../shared/history/format-txn.ts";
import { dataToJson, formatJsonValue } from "../shared/output/json-line.ts";
import type { Output } from "../shared/output/output.ts";
import { TextBytes, encodeOnce } from "../shared/output/text-bytes.ts";

const STARTS: Readonly<Record<Change["type"], DataView>> = {
  create: encodeOnce('{"type":"create","path":'),
  setData: encodeOnce('{"type":"setData","path":'),
  setAcl: encodeOnce('{"type":"setAcl","path":'),
  delete: encodeOnce('{"type":"delete","path":'),
};
const ZXID = encodeOnce('{"zxid":');
const DATA = encodeOnce(',"data":');
const VERSION = encodeOnce(',"version":');
const OWNER = encodeOnce(',"ephemeralOwner":');
const END = encodeOnce('],"isSnapshot":false,"hasHidden":false}\n');
const END_WITH_HIDDEN = encodeOnce('],"isSnapshot":false,"hasHidden":true}\n');

/** Consecutive transactions often share these parts. */
let lastStamp = { history: null as string | null, timeMs: NaN, json: encodeOnce("") };
let lastAcl = { acl: [] as readonly Acl[], json: encodeOnce(',"acl":[]') };

/** Prints a snapshot of any size, at the reader's pace. */
export function printSnapshot(
  set: ChangeSet,
  nodes: IteratorObject<Change>,
  output: Output,
): Promise<void> {
  const { zxid, history, isSnapshot, hasHidden } = set;
  const head = { zxid, history, time: null, isSnapshot, hasHidden, changes: [] };
  const item = new TextBytes();
  const items = nodes.map((change) => {
    appendChange(item, change);
    return item.take().toString();
  });
  return output.longResult(head, items, toText(set, nodes));
}

export function printTransaction(set: ChangeSet, output: Output): void {
  output.streamResult((out) => {
    if (output.isJson) appendJson(out, set);
    else out.text(`${[...toText(set, set.changes)].join("\n")}\n`);
  });
}

/** Written by hand: `formatJsonLine` would cost several times as much as reading the feed. */
function appendJson(out: TextBytes, set: ChangeSet): void {
  out.encoded(ZXID);
  out.jsonText(formatHex(set.zxid));
  out.encoded(stampOf(set));
  let separator = "";
  for (const change of set.changes) {
    out.text(separator);
    appendChange(out, change);
    separator = ",";
  }
  out.encoded(set.hasHidden ? END_WITH_HIDDEN : END);
}

/** Returns all between the zxid and the first change. */
function stampOf({ history, timeMs }: ChangeSet): DataView {
  if (timeMs !== lastStamp.timeMs || history !== lastStamp.history) {
    const time = timeMs === 0 ? "null" : `"${timeText(timeMs)}"`;
    const json = encodeOnce(`,"history":${formatJsonValue(history)},"time":${time},"changes":[`);
    lastStamp = { history, timeMs, json };
  }
  return lastStamp.json;
}

function appendChange(out: TextBytes, change: Change): void {
  out.encoded(STARTS[change.type]);
  out.jsonText(change.path);
  if ("data" in change) {
    out.encoded(DATA);
    out.jsonData(change.data);
    out.encoded(VERSION);
    out.text(String(change.version));
  }
  if ("acl" in change) out.encoded(aclFieldOf(change.acl));
  if (change.type === "create") {
    out.encoded(OWNER);
    out.jsonText(formatHex(change.ephemeralOwner));
  }
  out.text("}");
}

function aclFieldOf(acl: readonly Acl[]): DataView {
  if (!isSameAcl(acl, lastAcl.acl, { ordered: true })) {
    lastAcl = { acl, json: encodeOnce(`,"acl":${formatJsonValue(acl)}`) };
  }
  return lastAcl.json;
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
