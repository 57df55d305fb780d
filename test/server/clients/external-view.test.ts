/** Every read that reveals the data of `/zookeeper/config`, or its length. */
import { expect, test } from "vitest";
import { ExternalView } from "../../../src/server/clients/external-view.ts";
import { CONFIG_PATH, DataTree, ReadService, WatchTable } from "../../../src/tree/index.ts";
import { JuteReader, JuteWriter, KeeperOpCode, OpCode } from "../../../src/wire/index.ts";
import { writeMultiHeader, writeReadRequest } from "../../../src/wire/index.ts";

const STORED = "server.1=a:1:2:participant;0.0.0.0:3;a:4\nserver.2=b:1:2:observer;b:3\nversion=1f";
const SHOWN = "server.1=a:1:2:participant;a.example:9\nserver.2=b:1:2:observer\nversion=1f";

const newView = () =>
  new ExternalView({ advertised: { pattern: null, byId: new Map([[1n, "{name}.example:9"]]) } });

type Write = (writer: JuteWriter) => void;

function replyOf(text: string, type: number, write: Write, view?: ExternalView): Buffer {
  const tree = new DataTree();
  tree.setConfig(Buffer.from(text), { zxid: 0n, timeMs: 0 });
  const reads = new ReadService(tree, new WatchTable(), { skipAcl: false, clickHouse: true });
  const [request, reply] = [new JuteWriter(), new JuteWriter()];
  write(request);
  const context = { sessionId: 1n, authInfo: [], watcher: { process: () => undefined }, view };
  expect(reads.serve(type, new JuteReader(request.takeCopy()), reply, context)).toBe(0);
  return reply.takeCopy();
}

const read: Write = (writer) => writeReadRequest(writer, { path: CONFIG_PATH, watch: false });
const multiRead: Write = (writer) => {
  writeMultiHeader(writer, OpCode.getData, false, -1);
  read(writer);
  writeMultiHeader(writer, -1, true, -1);
};
const detailedList: Write = (writer) => {
  writeReadRequest(writer, { path: "/zookeeper", watch: false });
  writer.writeRaw(Buffer.of(0, 1, 1));
};

const READS: Record<string, readonly [number, Write]> = {
  getData: [OpCode.getData, read],
  exists: [OpCode.exists, read],
  getChildren2: [OpCode.getChildren2, read],
  getACL: [OpCode.getACL, (writer) => writer.writeString(CONFIG_PATH)],
  multiRead: [OpCode.multiRead, multiRead],
  "ClickHouse's listing": [KeeperOpCode.filteredListWithStatsAndData, detailedList],
};

test.for(Object.entries(READS))("%s answers as if the view were stored", ([, [type, write]]) => {
  const outside = replyOf(STORED, type, write, newView());
  expect(outside).toEqual(replyOf(SHOWN, type, write));
  expect(outside).not.toEqual(replyOf(STORED, type, write));
});

test.for(["", "no membership"])("the data %j stays as it is", (text) => {
  expect(replyOf(text, OpCode.getData, read, newView())).toEqual(
    replyOf(text, OpCode.getData, read),
  );
});

test("the results of other writes stay as they are", () => {
  const out = new JuteWriter();
  newView().writeResult(out, "\0\0\0\t/server.1");
  expect(out.takeCopy().toString("latin1")).toBe("\0\0\0\t/server.1");
});
