/** Prints the change sets of `ensemble changes`, as text or as JSON. */
import type { ChangeSet } from "../../client/index.ts";
import { formatHex, type Acl, type Change } from "../../wire/index.ts";
import { formatFields, timeText } from "../shared/history/format-txn.ts";
import { dataToJson, formatJsonData, formatJsonText } from "../shared/output/json-line.ts";
import type { Output } from "../shared/output/output.ts";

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
  const lines = output.isJson ? toJson(set) : [...toText(set, set.changes)].join("\n");
  output.streamResult(`${lines}\n`);
}

/** Written by hand: `formatJsonLine` would cost several times as much as reading the feed. */
function toJson({ zxid, history, timeMs, changes, hasHidden }: ChangeSet): string {
  const position = `"zxid":"${formatHex(zxid)}","history":${formatJsonText(history)}`;
  const time = timeMs === 0 ? "null" : `"${timeText(timeMs)}"`;
  const items = changes.map(changeToJson).join(",");
  const flags = `"isSnapshot":false,"hasHidden":${hasHidden}`;
  return `{${position},"time":${time},"changes":[${items}],${flags}}`;
}

function changeToJson(change: Change): string {
  let json = `{"type":"${change.type}","path":${formatJsonText(change.path)}`;
  if ("data" in change)
    json += `,"data":${formatJsonData(change.data)},"version":${change.version}`;
  if ("acl" in change) json += `,"acl":[${change.acl.map(aclToJson).join(",")}]`;
  if (change.type === "create") json += `,"ephemeralOwner":"${formatHex(change.ephemeralOwner)}"`;
  return `${json}}`;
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
