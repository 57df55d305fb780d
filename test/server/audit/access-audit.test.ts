/** The bounds on audit records that strangers can cause. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { formatAuditRecord } from "../../../src/server/audit/audit-record.ts";
import { AccessAudit } from "../../../src/server/audit/index.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function open(audit = new AccessAudit(true)) {
  const lines: string[] = [];
  audit.open((record) => lines.push(formatAuditRecord(record)));
  const refuse = (remoteAddress: string, scheme = "tls", reason = "no"): void =>
    audit.loginRefused("client", { remoteAddress }, { scheme, reason });
  return { audit, lines, refuse };
}

test("A flood hides no other address or kind, and is counted after a minute", () => {
  const { lines, refuse } = open();
  for (let count = 0; count < 1000; count++) refuse("a");
  expect(lines.splice(0)).toHaveLength(10);
  refuse("b");
  refuse("a", "sasl");
  vi.advanceTimersByTime(60_000);
  refuse("a");
  expect(lines.map((line) => line.replaceAll("\t", " "))).toEqual([
    "ip=b operation=login port=client scheme=tls reason=no result=failure",
    "ip=a operation=login port=client scheme=sasl reason=no result=failure",
    "operation=login port=client scheme=tls left_out=990 result=failure",
    "ip=a operation=login port=client scheme=tls reason=no result=failure",
  ]);
});

test("A flood from many addresses is bounded, and counted at the close", () => {
  const { audit, lines, refuse } = open();
  for (let count = 0; count < 1000; count++) refuse(String(count));
  audit.close();
  refuse("late");
  expect(lines).toHaveLength(61);
  expect(lines[60]).toContain("left_out=940");
  expect(vi.getTimerCount()).toBe(0);
});

test("A stranger's text is cut, and forges neither a field nor a line", () => {
  const { lines, refuse } = open();
  refuse("a", "sasl", `\tresult=success\n${"x".repeat(5000)}`);
  expect(lines[0]!.split(/[\t\n]/u).slice(4)).toEqual([
    `reason=\\u0009result=success\\u000a${"x".repeat(240)}...`,
    "result=failure",
  ]);
});

test("Records from before the log is open are kept", () => {
  const audit = new AccessAudit(true);
  audit.memberAdmitted({ server: 2n });
  expect(open(audit).lines).toEqual(["operation=memberConnect\tserver=2\tresult=success"]);
});
