import { describe, expect, test } from "vitest";
import { adviseOnCount, adviseOnHost, createEventPrinter } from "../../src/cli/up/up-events.ts";
import type { LocalEvent } from "../../src/operator/index.ts";

/** Returns the lines that are printed for these events. */
function printed(...events: LocalEvent[]): string[] {
  const lines: string[] = [];
  const show = createEventPrinter((_, ...text) => lines.push(...text));
  events.forEach(show);
  return lines;
}

const member = {
  id: 1,
  role: "leader",
  clientAddress: "127.0.0.1:2181",
  adminAddress: "127.0.0.1:8080",
  metricsAddress: null,
  pid: 7,
  logFile: "/e/server.log",
} as const;

describe("createEventPrinter()", () => {
  test("prints why a member ended, unless it was killed", () => {
    const failure = { kind: "memberFailed", id: 1, lastWords: "ensemble: Disk gone" } as const;
    expect(
      printed(
        { ...failure, exitCode: 1, signal: null },
        { ...failure, exitCode: null, signal: "SIGKILL" },
        { ...failure, exitCode: 1, signal: null, lastWords: null },
      ),
    ).toEqual([
      "Member 1 exited unexpectedly (exit code 1): Disk gone",
      "Member 1 exited unexpectedly (SIGKILL)",
      "Member 1 exited unexpectedly (exit code 1)",
    ]);
  });

  test("prints why each member is not serving yet", () => {
    expect(
      printed({ kind: "stillWaiting", members: [{ ...member, reason: "It is not running" }] }),
    ).toEqual(["Still waiting for members:", "  Member 1: It is not running (/e/server.log)"]);
  });

  test("prints the addresses of all members", () => {
    const metricsAddress = "127.0.0.1:7001";
    const members = [member, { ...member, id: 2, metricsAddress }];
    expect(printed({ kind: "membersChanged", members })).toEqual([
      "",
      "ID  ROLE    CLIENT ADDRESS  ADMIN ADDRESS   METRICS         PID",
      "1   leader  127.0.0.1:2181  127.0.0.1:8080  -               7",
      "2   leader  127.0.0.1:2181  127.0.0.1:8080  127.0.0.1:7001  7",
      "",
      "Connection string: 127.0.0.1:2181,127.0.0.1:2181",
    ]);
  });
});

describe("adviseOnCount()", () => {
  test.each([
    [1, []],
    [2, ["2 members tolerate 0 failures, the same as 1; 3 tolerate 1"]],
    [3, []],
    [4, ["4 members tolerate 1 failure, the same as 3; 5 tolerate 2"]],
  ])("returns the advice for %i members, if there is any", (replicas, lines) => {
    expect(adviseOnCount(replicas)).toEqual(lines);
  });
});

test("adviseOnHost() warns only of addresses that other machines may reach", () => {
  expect([undefined, "127.0.0.2", "::1"].flatMap(adviseOnHost)).toEqual([]);
  expect(adviseOnHost("::").join()).toContain("listen on all addresses of this machine: whoever");
  expect(adviseOnHost("10.0.0.5").join()).toContain("listen on 10.0.0.5: whoever");
});
