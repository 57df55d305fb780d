/** The lines of several pods become one readable log. */
import { expect, test } from "vitest";
import {
  formatLogRecord,
  hasLevel,
  mergeByTime,
  parseLogLine,
} from "../../../src/cli/kubectl/log-lines.ts";

function print(
  lines: readonly (readonly [pod: string, line: string])[],
  level = "debug",
): string[] {
  return mergeByTime(lines.flatMap(([pod, line]) => parseLogLine(pod, line) ?? []))
    .filter(({ record }) => hasLevel(record, level))
    .flatMap(({ record }) => formatLogRecord(record, (_, text) => text));
}

test("lines are ordered by their exact time, whatever the zones of the nodes", () => {
  expect(
    print([
      ["zk-0", "2026-12-18T14:00:00.0000002Z third"],
      ["zk-1", "2026-12-18T15:00:00.00000015+01:00 second"],
      ["zk-2", "2026-12-18T14:00:00Z first"],
      ["zk-2", "unable to retrieve container logs"],
    ]).map((line) => line.split(" ").at(-1)),
  ).toEqual(["first", "second", "third"]);
});

test("a record shows its fields, without stacks and control characters", () => {
  const error = { message: "No space", stack: "at x" };
  const record = { time: "t", level: "warn", message: "Full\x1b[2J", id: 1, path: "/a", error };
  expect(print([["zk-0", `2026-12-18T14:00:00.5Z ${JSON.stringify(record)}`]])).toEqual([
    '2026-12-18T14:00:00.500Z zk-0 WARN  Full\\x1b[2J id=1 path=/a error={"message":"No space"}',
  ]);
});

test("a level keeps the message of a crash", () => {
  const lines = ['{"level":"info","message":"Fine"}', "ensemble: broken {", "{broken"];
  const stamped = lines.map((line) => ["zk-0", `2026-12-18T14:00:00Z ${line}`] as const);
  expect(print(stamped, "error")).toHaveLength(2);
});
