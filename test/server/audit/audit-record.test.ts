import { describe, expect, test } from "vitest";
import { openAcl } from "../../../src/wire/index.ts";
import {
  formatAcl,
  formatAuditRecord,
  formatUsers,
} from "../../../src/server/audit/audit-record.ts";

describe("formatAuditRecord()", () => {
  test("has ZooKeeper's fields in ZooKeeper's order", () => {
    const text = formatAuditRecord({
      result: "success",
      znodeType: "ephemeral",
      znode: "/a",
      operation: "create",
      ip: "127.0.0.1",
      user: "bob,127.0.0.1",
      session: "0x1",
    });
    expect(text).toBe(
      "session=0x1\tuser=bob,127.0.0.1\tip=127.0.0.1\toperation=create\tznode=/a\t" +
        "znode_type=ephemeral\tresult=success",
    );
  });

  test("omits absent fields and keeps empty ones", () => {
    expect(formatAuditRecord({ operation: "setAcl", acl: "", result: "failure" })).toBe(
      "operation=setAcl\tacl=\tresult=failure",
    );
  });

  test("escapes control characters, so that no value can forge a field or a line (ZOOKEEPER-5058)", () => {
    const znode = "/a\tresult=success\r\n\u0085\u2028b";
    expect(formatAuditRecord({ operation: "delete", znode, result: "failure" })).toBe(
      "operation=delete\tznode=/a\\u0009result=success\\u000d\\u000a\\u0085\\u2028b\tresult=failure",
    );
  });
});

describe("formatUsers()", () => {
  test("lists user names without schemes and password hashes, and omits empty names", () => {
    const ids = [
      { scheme: "super", id: "" },
      { scheme: "digest", id: "bob:qF+9=" },
      { scheme: "ip", id: "::1" },
    ];
    expect(formatUsers(ids)).toBe("bob,::1");
    expect(formatUsers([])).toBeUndefined();
  });
});

describe("formatAcl()", () => {
  test("joins entries without a separator", () => {
    const acl = [...openAcl, { perms: 3, id: { scheme: "digest", id: "a:b" } }];
    expect(formatAcl(acl)).toBe("world:anyone:cdrwadigest:a:b:rw");
  });
});
