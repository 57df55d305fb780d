import { readFileSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test, vi } from "vitest";
import type { LoadResult } from "../../bench/load-run.ts";
import type { RowResult } from "../../bench/report.ts";
import type { Contender } from "../../bench/rows/contender.ts";
import { writeFigures } from "../../bench/rows/figures-file.ts";
import { Guard, ratiosOf } from "../../bench/rows/guard.ts";
import { buildFigures, buildOverview } from "../../bench/rows/overview.ts";
import { jvmDeadlineMs, measureRow } from "../../bench/rows/rounds.ts";
import { ROWS } from "../../bench/rows/rows.ts";
import { parseRunOptions } from "../../bench/run-options.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

const rowNamed = (name: string) => ROWS.find((row) => row.name === name)!;
const reads = rowNamed("reads-1");
const parse = (line: string) => parseRunOptions(line.split(" "))!;

/** A round in which every cost is proportional to `us`. */
function round(us: number, differences: Partial<LoadResult> = {}): LoadResult {
  const servers = [{ pid: 1, cpuSeconds: us, rssBytes: us, rssPeakBytes: us }];
  const times = { seconds: us, p50Ms: us, p99Ms: us, p999Ms: us, loadCpuSeconds: 1 };
  return {
    ...times,
    servers,
    ops: 1e6,
    opsPerSecond: 1e6 / us,
    errors: 0,
    othersCpuShare: 0,
    ...differences,
  };
}

function result(ours: LoadResult[], apache = ours.map(() => round(100)), row = reads): RowResult {
  return {
    row,
    series: [
      { side: "ours", rounds: ours },
      { side: "apache", rounds: apache },
    ],
  };
}

const rounds = (...costs: number[]) => costs.map((us) => round(us));
const guard = new Guard(ratiosOf([result(rounds(10))]), [reads]);

describe("the guard, with a recorded ratio of 0.1", () => {
  test("fails a row whose rounds are all above 1.3 times of it", () => {
    const slow = result(rounds(13.1, 14));
    expect(guard.passes(slow)).toBe(false);
    expect(guard.describe(slow)).toBe(
      "reads-1 FAILS: CPU ÷ ZK is 0.131 (limit 0.13), 0.14 (limit 0.13)",
    );
  });

  test("passes a row with one round within the limit", () => {
    expect(guard.passes(result(rounds(30, 30, 12.9)))).toBe(true);
  });

  test("compares a round only with ZooKeeper's round of the same time", () => {
    expect(guard.passes(result(rounds(30), rounds(300)))).toBe(true);
    expect(guard.passes(result(rounds(14, 42), rounds(100, 300)))).toBe(false);
  });

  test("allows twice the ratio on a busy machine, and no more", () => {
    const busy = (us: number) => result([round(us, { othersCpuShare: 0.3 })]);
    expect(guard.describe(busy(19))).toMatch(/passes.*BUSY/);
    expect(guard.passes(busy(21))).toBe(false);
  });

  test("fails a server that answers nothing", () => {
    expect(guard.passes(result([round(0, { ops: 0 })]))).toBe(false);
  });

  test("refuses a baseline without a ratio for the row", () => {
    expect(() => new Guard({ "reads-1": 1 }, [rowNamed("locks")])).toThrow("Cannot guard locks");
    expect(() => new Guard({ "reads-1": "1" }, [reads])).toThrow("Cannot guard reads-1");
  });

  test("records nothing that was measured beside a cold JVM", () => {
    expect(ratiosOf([{ ...result(rounds(5)), isJvmCold: true }])).toEqual({});
  });

  test("records nothing that was measured on a busy machine, and the figures mark the row", () => {
    const busy = result([round(5, { othersCpuShare: 0.3 })], [round(50, { othersCpuShare: 0.3 })]);
    expect(ratiosOf([busy])).toEqual({});
    expect(buildFigures([busy])[1]![0]).toBe("reads-1 (busy machine)");
  });
});

describe("measureRow()", () => {
  /** Returns the order of the loads. The first of `ours` is the warm-up. */
  async function measure(ours: LoadResult[]): Promise<string[]> {
    const order: string[] = [];
    const sides = (["ours", "apache"] as const).map((name): Contender => ({
      name,
      serverPids: [],
      load: async () => {
        order.push(name);
        return name === "ours" ? ours.shift()! : round(100);
      },
      stop: async () => undefined,
    }));
    const log = vi.spyOn(console, "log").mockReturnValue();
    await measureRow(reads, sides, { ...parse("--first-load 1"), guard }).finally(() =>
      log.mockRestore(),
    );
    return order;
  }

  test("alternates, and ends at the first round that the guard passes", async () => {
    const order = await measure(rounds(10, 20, 10, 10));
    expect(order.slice(2)).toEqual(["ours", "apache", "apache", "ours"]);
  });

  test("rejects a load with a failed operation", async () => {
    await expect(measure([round(10, { errors: 1 })])).rejects.toThrow("reads-1 on ours: 1 of");
  });
});

test.each([
  ["reads-1", round(5), "ahead; targets met"],
  ["reads-1", round(10), "ahead; **misses** CPU ≤ 0.08"],
  ["reads-1", round(50), "ahead; **misses** ops ≥ 7, CPU ≤ 0.08, RSS ≤ 0.333"],
  ["serial-1", round(30), "ahead; targets met"],
  [
    "serial-3",
    round(50, { servers: [{ ...round(50).servers[0]!, rssBytes: 1 }] }),
    "ahead; **misses** CPU ≤ 0.49",
  ],
  ["locks", round(101), "**behind** ZK"],
  ["paced", round(50, { p99Ms: 101 }), "**behind** ZK"],
])("the overview evaluates %s, case %#", (name, ours, verdict) => {
  expect(buildOverview([result([ours], undefined, rowNamed(name))])[1]!.at(-1)).toBe(verdict);
});

test("the figures have no verdict, and mark a row that was measured beside a cold JVM", () => {
  const [head, line] = buildFigures([{ ...result(rounds(5)), isJvmCold: true }]);
  expect(head!.at(-1)).toBe("RSS ÷ ZK");
  expect(line![0]).toBe("reads-1 (cold JVM)");
});

test("--minutes keeps time for the rows that are left", () => {
  const options = parse("--side both --minutes 10 --rounds 2 --seconds 2 --warm-up 0");
  expect([1, 5].map((left) => jvmDeadlineMs(options, left))).toEqual([576_000, 480_000]);
  expect(jvmDeadlineMs(parse("--side both"), 5)).toBe(Infinity);
});

describe("options", () => {
  test("--quick finds its rows in the baseline, and leaves etcd out", () => {
    expect(parse("--quick")).toMatchObject({ guard: expect.any(Guard), sides: ["ours", "apache"] });
    expect(parse("--quick --side ours").guard).toBeUndefined();
    expect(parse("--quick --pipeline 2").guard).toBeUndefined();
  });

  test.each(["--side ours", "--quick", "--pipeline 2", "--set a=b"])(
    "--record refuses %s",
    (flags) => {
      expect(() => parse(`--record ${flags}`)).toThrow("Cannot --record");
    },
  );

  test.each([
    ["--rows locks,reads-1", ["reads-1", "locks"]],
    ["--only writes", ["writes-1", "writes-3"]],
    ["--servers 3", ["reads-3*", "writes-3"]],
    ["--rows locks --servers 1,3", ["locks-1*", "locks"]],
    ["--rows writes-3 --value-bytes 5", ["writes-3*"]],
  ])("%s selects %j", (line, names) => {
    expect(parse(line).rows.map(({ name }) => name)).toEqual(names);
  });

  test.each([
    ["--set dataDir=/var/lib/zookeeper", "the benchmark chooses folders and ports"],
    ["--set server.1=zk-1:2888:3888", "the benchmark chooses folders and ports"],
    ["--set snapcount=5", "did you mean 'snapCount'?"],
    ["--set snapCount=5 --side floor", "it applies to the side ours"],
    ["--only multis --value-bytes 200000", "each has at most 100000"],
    ["--snapshots 10000 --side all", "expected --side ours, apache or both"],
    ["--snapshots 10000 --record", "the guard measures without them"],
    ["--snapshots 10000 --quick", "the guard measures without them"],
    ["--markdown .", "is not a file to write"],
  ])("%s is refused with its reason", (line, reason) => {
    expect(() => parse(line)).toThrow(reason);
  });

  test("--snapshots compares with ZooKeeper alone, and marks the rows", () => {
    expect(parse("--snapshots 10000 --rows writes-3")).toMatchObject({
      snapshotNodes: 10_000,
      sides: ["ours", "apache"],
      rows: [{ name: "writes-3+snapshots", target: undefined }],
    });
  });

  test("--set takes a setting of a server", () => {
    expect(parse("--set snapCount=1000000").config).toEqual({ snapCount: "1000000" });
  });

  test.each([
    "--rows x",
    "--side x",
    "--set x",
    "--against x",
    "--markdown x.json",
    "--servers 1.5",
  ])("%s is refused", (line) => {
    expect(() => parse(line)).toThrow(`Cannot read ${line.replace(" ", ': "')}"`);
  });
});

test.each([
  ["", "## Figures\n\n$& new\n"],
  ["mine\r\n", "mine\r\n\r\n## Figures\r\n\r\n$& new\r\n"],
  ["mine\n", "mine\n\n## Figures\n\n$& new\n"],
  ["# A\n\n## Figures\n\n- Machine: old\n\n| old |\n", "# A\n\n## Figures\n\n$& new\n"],
  ["## Figures\n\n## B\n\nmine\n", "## Figures\n\n$& new\n\n## B\n\nmine\n"],
])("--markdown keeps the other text of %j", (before, after) => {
  const file = join(temporaryFolder(), "page.md");
  writeFileSync(file, before);
  writeFigures(file, "$& new");
  expect(readFileSync(file, "utf8")).toBe(after);
});

test.each(["mine", "| mine |", "- Machine: old\n- Note: mine\n\n| old |"])(
  "--markdown refuses to replace %j, before the run and after it",
  (text) => {
    const [file, page] = [join(temporaryFolder(), "page.md"), `## Figures\n\n${text}\n`];
    writeFileSync(file, page);
    expect(() => parseRunOptions(["--markdown", file])).toThrow("text that no run wrote");
    expect(() => writeFigures(file, "new")).toThrow("text that no run wrote");
    expect(readFileSync(file, "utf8")).toBe(page);
  },
);

test("--markdown finds out before the run that it cannot write", () => {
  const file = join(temporaryFolder(), `${"x".repeat(300)}.md`);
  expect(() => parseRunOptions(["--markdown", file])).toThrow("is not a file to write");
});

test("the check of --markdown leaves a link to a missing file as it is", () => {
  const folder = temporaryFolder();
  symlinkSync("gone.md", join(folder, "link.md"));
  parseRunOptions(["--markdown", join(folder, "link.md")]);
  expect(readdirSync(folder)).toEqual(["link.md"]);
});
