/** How `blame` joins transactions to deletions, in histories that the tests make up. */
import { execFileSync } from "node:child_process";
import { rmSync } from "node:fs";
import { expect, test } from "vitest";
import type { Tally, TxnFilter } from "../../src/backup/index.ts";
import { DeletionFinder } from "../../src/backup/search/deletion-finder.ts";
import { formatBlame } from "../../src/cli/blame/blame-report.ts";
import { undoCommand } from "../../src/cli/blame/run.ts";
import { registerBlame } from "../../src/cli/index.ts";
import { OpCode, openAcl, type SingleTxn, type Txn } from "../../src/wire/index.ts";
import { ServerHistory } from "../backup/support/server-history.ts";
import { runCommands } from "./support/run-commands.ts";

/** A transaction of a session, at a time in seconds. Its zxid is its number, from 1. */
type Step = readonly [session: number, second: number, txn: Txn, cxid?: number];

const remove = (path: string): SingleTxn => ({ type: OpCode.delete, path });
const multi = (...txns: SingleTxn[]): Txn => ({ type: OpCode.multi, txns });
const close = (paths: string[] | null): Txn => ({ type: OpCode.closeSession, paths });
const create = (path: string, ephemeral = false): SingleTxn => {
  return { type: OpCode.create, path, data: null, acl: openAcl, ephemeral, parentCVersion: 1 };
};

function find(path: string, steps: readonly Step[], filter: TxnFilter = {}) {
  const finder = new DeletionFinder(path, { ...filter, limit: 3 });
  steps.forEach(([session, second, txn, cxid = 1], index) => {
    const place = { zxid: BigInt(index + 1), timeMs: second * 1000 };
    const header = { clientId: BigInt(session), cxid, type: txn.type, ...place };
    finder.add({ header, txn, digest: null });
  });
  return finder.end();
}

function inShort({ root, isRootDeleted, count, first, last }: Tally): string {
  return `${count} ${isRootDeleted ? "with" : "below"} ${root} in ${first.zxid}-${last.zxid}`;
}

const tallies = (path: string, steps: readonly Step[], filter?: TxnFilter): string[] =>
  find(path, steps, filter).deletions.map(({ tally }) => inShort(tally));

const deleteAll: readonly Step[] = [
  [1, 0, remove("/other")],
  [1, 1, multi(remove("/app/b/1"), remove("/app/a/2"))],
  [2, 1, create("/elsewhere")],
  [1, 2, multi(remove("/app/a/1"), remove("/app/b"))],
  [1, 3, multi(remove("/app/a"), remove("/app"))],
];

test("a recursive deletion is one deletion", () => {
  expect(tallies("/app", deleteAll)).toEqual(["6 with /app in 2-5"]);
  expect(tallies("/app", deleteAll.slice(0, -1))).toEqual(["4 below /app in 2-4"]);
  expect(tallies("/ap", deleteAll)).toEqual([]);
});

test("a node that went with its ancestor leads to the whole deletion", () => {
  const [deletion] = find("/app/a/1", deleteAll).deletions;
  expect(inShort(deletion!.tally)).toBe("1 with /app/a/1 in 4-4");
  expect(inShort(deletion!.whole!)).toBe("6 with /app in 2-5");
  const later: Step[] = [deleteAll[1]!, [1, 500, multi(remove("/app/a"), remove("/app"))]];
  expect(find("/app/a/2", later).deletions[0]?.whole).toBeUndefined();
});

/** One deletion of each path by session 1, a second apart. */
const removeEach = (...paths: string[]): Step[] => paths.map((path, at) => [1, at, remove(path)]);
const queue = (count: number): string[] => Array.from({ length: count }, (_, at) => `/q/${at}`);

test("a pause, another session, or a creation separates deletions", () => {
  const steps: Step[] = [
    [1, 0, multi(remove("/q/0"), remove("/q/1"))],
    [1, 60, remove("/q/2")],
    [2, 61, remove("/q/3")],
    [1, 121, remove("/q/4")],
    [1, 122, create("/q/5")],
    [1, 123, remove("/q/5")],
  ];
  expect(tallies("/q", steps)).toEqual([
    "3 below /q in 1-2",
    "1 with /q/5 in 6-6",
    "1 with /q/4 in 4-4",
  ]);
  expect(find("/q", steps).count).toBe(4);
  expect(tallies("/q", steps, { session: 2n })).toEqual(["1 with /q/3 in 3-3"]);
  expect(tallies("/q", steps, { since: 122_000 })).toEqual(["1 with /q/5 in 6-6"]);
});

test.for(["", "/team"])("unrelated subtrees below '%s' are separate deletions", (top) => {
  const steps = removeEach(...["/old/a", "/old", "/pay/cfg", "/pay"].map((path) => top + path));
  expect(tallies("/", steps)).toEqual([`2 with ${top}/pay in 3-4`, `2 with ${top}/old in 1-2`]);
});

test("a loop over many children is one deletion, and takes in nothing beside them", () => {
  expect(find("/", removeEach(...queue(4))).count).toBe(4);
  const steps = removeEach("/old", ...queue(5), "/pay", "/q/last");
  expect(tallies("/", steps)).toEqual([
    "6 below /q in 2-8",
    "1 with /pay in 7-7",
    "1 with /old in 1-1",
  ]);
});

test("the releases of a lock are no loop, and no part of its parent's deletion", () => {
  const steps = queue(9).flatMap((path): Step[] => [
    [1, 0, create(path)],
    [1, 0, remove(path)],
  ]);
  expect(find("/", steps).count).toBe(9);
  expect(tallies("/q", [...steps, [1, 0, remove("/q")]])[0]).toBe("2 with /q in 18-19");
});

test("a long deletion stays one, although it leaves a branch alone and its session writes", () => {
  const steps: Step[] = [
    [1, 0, remove("/app/a/1")],
    [1, 50, remove("/app/b/1")],
    [1, 60, create("/heartbeat")],
    [1, 100, remove("/app/b/2")],
    [1, 150, remove("/app/a")],
    [1, 150, remove("/app/b")],
    [1, 150, remove("/app")],
  ];
  expect(tallies("/", steps)).toEqual(["6 with /app in 1-7"]);
});

test("a recursive deletion does not take in what its session deleted earlier", () => {
  const steps: Step[] = [
    [1, 0, remove("/inv/tmp")],
    [1, 20, multi(remove("/inv/cfg"), remove("/inv"))],
  ];
  expect(tallies("/", steps)).toEqual(["2 with /inv in 2-2", "1 with /inv/tmp in 1-1"]);
  expect(find("/inv/tmp", steps).deletions[0]?.whole).toBeUndefined();
  expect(inShort(find("/inv/cfg", steps).deletions[0]!.whole!)).toBe("2 with /inv in 2-2");
});

test("a deletion that pauses between its batches stays one", () => {
  const steps: Step[] = [
    [1, 0, multi(remove("/app/a"), remove("/app/b"))],
    [1, 0, remove("/lock")],
    [1, 20, multi(remove("/app/c"), remove("/app/d"), remove("/app/e"))],
    [1, 40, remove("/app/f")],
    [1, 60, multi(remove("/app/g"), remove("/app"))],
  ];
  expect(tallies("/", steps)).toEqual(["8 with /app in 1-5", "1 with /lock in 2-2"]);
});

test("a session that never pauses does not join what it deletes hours apart", () => {
  const steps = Array.from({ length: 1200 }, (_, at): Step => {
    return [1, at * 30, remove(at % 120 === 0 ? `/top-${at}` : `/q/${at}`)];
  });
  expect(find("/", steps).deletions.map(({ tally }) => tally.root)).not.toContain("/");
});

test("the tools' own writes are no deletions, but a user's znode with such a name is", () => {
  const steps: Step[] = [
    [1, 0, multi(create("/jobs/.n"), remove("/jobs/.n"), create("/jobs/.n"), remove("/jobs/.n"))],
    [2, 0, create("/from/.mv-0123abcd", true)],
    [2, 0, multi(create("/to"), remove("/from/.mv-0123abcd"), remove("/from"))],
    [3, 0, multi(remove("/copy/a"), remove("/ensemble-mirror/copy/receipt"))],
    [4, 0, remove("/zookeeper/quota/app")],
    [5, 0, remove("/mine/.n")],
  ];
  expect(tallies("/", steps)).toEqual([
    "1 with /mine/.n in 6-6",
    "1 with /copy/a in 4-4",
    "1 with /from in 3-3",
  ]);
  expect(find("/", steps).count).toBe(3);
  expect(find("/zookeeper/quota", steps).count).toBe(1);
});

test("the last deletion of the node itself comes before larger ones", () => {
  const steps: Step[] = [...deleteAll, [2, 9, create("/app")], [2, 9, remove("/app")]];
  expect(tallies("/app", steps)).toEqual(["1 with /app in 7-7", "6 with /app in 2-5"]);
});

test("an undo begins at the highest parent that is gone too", () => {
  const steps: Step[] = [
    [1, 0, multi(remove("/a/box/job/1"), remove("/a/box/job"))],
    [0, 70, { type: OpCode.deleteContainer, path: "/a/box" }],
    [2, 80, remove("/a")],
    [2, 90, create("/a")],
    [2, 90, create("/a/box")],
  ];
  for (const path of ["/", "/a/box/job", "/a/box/job/1"]) {
    const rootAfter = (count: number) =>
      find(path, steps.slice(0, count), { session: 1n }).deletions[0]?.undoRoot;
    const roots = ["/a/box/job", "/a/box", "/a", "/a/box", "/a/box/job"];
    expect([1, 2, 3, 4, 5].map(rootAfter)).toEqual(roots);
  }
});

test("a failed multi has deleted nothing", () => {
  const failed = multi(remove("/app"), { type: OpCode.error, err: -101 });
  expect(find("/app", [[1, 0, failed]])).toEqual({ deletions: [], count: 0 });
});

test.each([
  ["sessionClosed", close(["/app/e"]), 7],
  ["sessionExpired", close(["/app/e"]), 0],
  // ZooKeeper 3.5 does not log the paths.
  ["sessionExpired", close(null), 0],
])("the end of a session has the cause %s", (cause, end, cxid) => {
  const { deletions } = find("/app/e", [
    [1, 1, { type: OpCode.createSession, timeoutMs: 4000 }],
    [1, 2, create("/app/e", true)],
    [1, 9, end, cxid],
  ]);
  const session = { id: 1n, began: { timeMs: 1000, timeoutMs: 4000 }, endedMs: 9000 };
  expect(deletions).toMatchObject([{ cause, session, tally: { ephemeralCount: 1 } }]);
});

test("an ephemeral node that another session has deleted does not end with its owner", () => {
  const { deletions } = find("/e", [
    [1, 0, create("/e", true)],
    [2, 1, remove("/e")],
    [2, 2, create("/e")],
    [1, 3, close(null)],
  ]);
  expect(deletions).toMatchObject([{ cause: "request", session: { id: 2n } }]);
});

test("a container that the servers remove has its own cause", () => {
  const { deletions } = find("/", [[0, 0, { type: OpCode.deleteContainer, path: "/box" }]]);
  expect(deletions).toMatchObject([{ cause: "nodeExpired", tally: { root: "/box" } }]);
});

test("a shell passes any name of a node in the undo command as it is", () => {
  const root = `/it's $(echo a) "b" *`;
  const line = undoCommand(
    { source: "my backups", root, first: 26n, last: 27n },
    { identity: ["key"] },
  );
  const script = `ensemble() { if [ "$1" = export ]; then printf '%s\\n' "$@"; else cat; fi; }`;
  const words = execFileSync("sh", ["-c", `${script}; ${line}`], { encoding: "utf8" });
  const options = ["--archive", "my backups", "--identity", "key", "--deletion", "0x1a-0x1b"];
  expect(words.trimEnd().split("\n")).toEqual(["export", root, ...options]);
});

test("a history with a hole does not prove that nothing was deleted", async () => {
  const server = new ServerHistory();
  const logs = [1, 2, 3].map((count) => server.add(count).roll());
  const words = ["blame", server.data, "/q", "--data-log-dir", server.log];
  const whole = await runCommands([registerBlame], words);
  expect(whole.lines[0]).toBe("Found no deletion of '/q' or of a node below it.");
  rmSync(logs[1]!);
  const { lines, exitCode } = await runCommands([registerBlame], words);
  expect(lines[0]).toMatch(/^Cannot tell whether '\/q' or a node below it was deleted/u);
  expect(lines[1]).toContain(`ensemble inspect verify ${server.data} ${server.log}`);
  expect([whole.exitCode, exitCode]).toEqual([1, 1]);
});

test("a deletion that was read but is outside the time range is not denied", async () => {
  const server = new ServerHistory();
  server.apply(create("/q"), 1n);
  server.apply(remove("/q"), 1n);
  const deleted = new Date(server.timeMs).toISOString();
  server.timeMs += 60_000;
  server.apply(create("/later"), 1n);
  const later = new Date(server.timeMs).toISOString();
  server.roll();
  const blame = async (...range: string[]) => {
    const words = ["blame", server.data, "/q", "--data-log-dir", server.log, ...range];
    const { lines, exitCode } = await runCommands([registerBlame], words);
    const searched = lines.find((line) => line.startsWith("Searched from "));
    return [exitCode, searched?.split(", but only for deletions ")[1]];
  };
  expect(await blame()).toEqual([0, undefined]);
  expect(await blame("--since", later)).toEqual([1, `since ${later}.`]);
  expect(await blame("--until", deleted)).toEqual([0, `until ${deleted}.`]);
  expect(await blame("--since", deleted, "--until", later)).toEqual([
    0,
    `since ${deleted} and until ${later}.`,
  ]);
});

test.for([
  [5000, /^Searched from /u],
  [7_200_000, /^This history ends 2 h ago\. Later changes are not in it\.$/u],
] as const)("the last line tells whether an end %d ms ago is old", ([nowMs, line]) => {
  const end = { zxid: 1n, time: new Date(0).toISOString() };
  const searched = { from: end, to: end };
  const report = { path: "/q", searched, gaps: [], deletionCount: 0, deletions: [] };
  expect(
    formatBlame(report, { nowMs, verify: "", hasLater: false }, (_, text) => text).at(-1),
  ).toMatch(line);
});
