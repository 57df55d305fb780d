import { describe, expect, test } from "vitest";
import { AuditTrail } from "../../../src/server/audit/audit-trail.ts";
import type { AuditRecord } from "../../../src/server/audit/audit-record.ts";
import {
  ErrorCode,
  JuteWriter,
  KeeperOpCode,
  OpCode,
  writeCreateRequest,
  writeSetDataRequest,
} from "../../../src/wire/index.ts";
import type { Txn } from "../../../src/wire/index.ts";

const client = { sessionId: 7n, authInfo: [{ scheme: "ip", id: "10.0.0.1" }] };

function setUp() {
  const records: AuditRecord[] = [];
  const sink = {
    write: (record: AuditRecord): void => {
      records.push(record);
    },
    close: (): Promise<void> => Promise.resolve(),
  };
  const trail = new AuditTrail(sink, "operator");
  const apply = (cxid: number, txn: Txn, err: number = ErrorCode.ok, clientId = 7n): void => {
    const header = { clientId, cxid, zxid: 1n, timeMs: 0, type: txn.type };
    trail.applied({ header, txn, digest: null }, err);
  };
  return { records, trail, apply };
}

function setData(path: string): Buffer {
  const writer = new JuteWriter();
  writeSetDataRequest(writer, { path, data: null, version: -1 });
  return writer.takeCopy();
}

const failed = { type: OpCode.error, err: ErrorCode.noNode } as const;

describe("AuditTrail", () => {
  test("takes the path of a failed request from the request", () => {
    const { records, trail, apply } = setUp();
    trail.submitted(client, { xid: 1, type: OpCode.setData, body: setData("/x") });
    expect(records).toEqual([]);
    apply(1, failed, ErrorCode.noNode);
    expect(records).toMatchObject([
      { session: "0x7", user: "10.0.0.1", operation: "setData", znode: "/x", result: "failure" },
    ]);
  });

  test.each([false, true])("withholds an undecided outcome; truncated: %s", (isTruncated) => {
    const { records, trail, apply } = setUp();
    trail.submitted(client, { xid: 1, type: OpCode.setData, body: setData("/x") });
    trail.suspend();
    apply(1, failed, ErrorCode.noNode);
    expect(records).toEqual([]);
    if (isTruncated) trail.reset();
    trail.resume();
    expect(records).toHaveLength(isTruncated ? 0 : 1);
  });

  test("records the writes of ClickHouse's own operations", () => {
    const { records, trail, apply } = setUp();
    const { removeRecursive, tryRemove, createIfNotExists } = KeeperOpCode;
    for (const [xid, type] of [removeRecursive, tryRemove].entries()) {
      trail.submitted(client, { xid, type, body: setData("/x") });
    }
    apply(0, {
      type: OpCode.multi,
      txns: ["/x/y", "/x"].map((path) => ({ type: OpCode.delete, path })),
    });
    const create = new JuteWriter();
    writeCreateRequest(create, { path: "/x", data: null, acl: [], flags: 1 });
    trail.submitted(client, { xid: 2, type: createIfNotExists, body: create.takeCopy() });
    for (const xid of [1, 2]) apply(xid, failed, ErrorCode.noNode);
    expect(records.at(-1)?.znodeType).toBe("ephemeral");
    expect(
      records.map(({ operation, znode, result }) => `${operation} ${znode} ${result}`),
    ).toEqual([
      "delete /x/y success",
      "delete /x success",
      "delete /x failure",
      "create /x failure",
    ]);
  });

  test("records no failed requests of other servers' clients, and none after a reset", () => {
    const { records, trail, apply } = setUp();
    apply(1, failed, ErrorCode.noNode, 8n);
    trail.submitted(client, { xid: 1, type: OpCode.setData, body: setData("/x") });
    trail.reset();
    apply(1, failed, ErrorCode.noNode);
    expect(records).toEqual([]);
  });

  test("drops a pending request when the transaction of a later one arrives first", () => {
    const { records, trail, apply } = setUp();
    trail.submitted(client, { xid: 1, type: OpCode.setData, body: setData("/x") });
    trail.submitted(client, { xid: 2, type: OpCode.setData, body: setData("/y") });
    apply(2, failed, ErrorCode.noNode);
    apply(1, failed, ErrorCode.noNode);
    expect(records).toMatchObject([{ znode: "/y" }]);
  });

  test("records a request with an unreadable body as a failure", () => {
    const { records, trail, apply } = setUp();
    trail.submitted(client, { xid: 1, type: OpCode.create, body: Buffer.from([0, 0]) });
    apply(1, failed, ErrorCode.marshallingError);
    expect(records).toMatchObject([{ operation: "create", result: "failure" }]);
  });

  test("records the ephemeral nodes of a closed session under the server's user", () => {
    const { records, apply } = setUp();
    apply(3, { type: OpCode.closeSession, paths: ["/e1", "/e2"] }, ErrorCode.ok, 9n);
    expect(records).toMatchObject([
      { session: "0x9", user: "operator", znode: "/e1", result: "success" },
      { session: "0x9", user: "operator", znode: "/e2", result: "success" },
    ]);
  });
});
