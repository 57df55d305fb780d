/** The parts of the console on Kubernetes that need no cluster. */
import { describe, expect, test } from "vitest";
import { summariseArchive } from "../../src/console/kubernetes/summarise-archive.ts";
import { summarise } from "../../src/console/kubernetes/ensemble-summary.ts";
import { findMissingPermissions } from "../../src/console/kubernetes/permissions.ts";
import { TimedCache } from "../../src/console/kubernetes/timed-cache.ts";
import type { KubeObject } from "../../src/kube/index.ts";

const [EARLY, LATE] = ["2026-12-18T14:00:00.000Z", "2026-12-18T15:00:00.000Z"];
const NOW_MS = Date.parse("2026-12-19T00:00:00Z");

function objectWith(status: object, spec: object = {}): KubeObject {
  const metadata = { name: "zk", namespace: "shop", uid: "1", resourceVersion: "1" };
  return { apiVersion: "ensemble.dev/v1", kind: "Any", metadata, spec, status };
}

describe("findMissingPermissions()", () => {
  const lacksWith = (...allowed: string[]) => {
    const place = { namespace: "shop", name: "zk" };
    return findMissingPermissions(async ({ verb, subresource = "" }) => {
      return allowed.includes(`${verb} ${subresource}`.trim());
    }, place);
  };

  test("gives no right to the data without the right to get the Ensemble", async () => {
    const reason = "You lack permission to get ensembles in the namespace shop";
    const lacks = await lacksWith("get data", "update data");
    expect(lacks).toEqual({ look: reason, read: reason, edit: reason });
  });

  test("lets nobody change values that they may not read", async () => {
    const reason = "You lack permission to get ensembles/data in the namespace shop";
    expect(await lacksWith("get", "update data")).toEqual({ read: reason, edit: reason });
  });
});

test("TimedCache asks once for each key, and again after its time", async () => {
  let [nowMs, count] = [0, 0];
  const recent = new TimedCache<number>({ monotonicMs: () => nowMs, wallMs: () => nowMs }, 100);
  const get = (key: string) => recent.get(key, async () => ++count);
  expect(await Promise.all([get("a"), get("a"), get("b")])).toEqual([1, 1, 2]);
  nowMs = 99;
  expect(await get("a")).toBe(1);
  nowMs = 100;
  expect(await get("b")).toBe(3);
});

describe("summariseArchive()", () => {
  const holdingsOf = (schedule: object | null, ...backups: object[]) => {
    const objects = {
      storeName: "disk",
      schedule: schedule === null ? undefined : objectWith(schedule),
      backups: backups.map((status) => objectWith(status)),
    };
    return summariseArchive({ status: { ensembleUid: "now" } }, objects, NOW_MS);
  };

  test("ends the range where a stopped archiver has ended", () => {
    const conditions = [{ message: `The archive ends at ${LATE}. The disk is full` }];
    const status = {
      phase: "NotArchiving",
      archive: "now",
      from: EARLY,
      to: LATE,
      gaps: 1,
      conditions,
    };
    expect(holdingsOf(status)).toMatchObject({
      ranges: [{ fromMs: Date.parse(EARLY), toMs: Date.parse(LATE) }],
      behindMs: { unknown: expect.stringContaining("The disk is full") as string },
      warnings: [expect.stringContaining("gaps")],
    });
  });

  test("without a schedule, has only the complete backups of the present data", () => {
    const backup = { phase: "Complete", archive: "now", zxid: "0x1", time: EARLY };
    const others = [{ archive: "before" }, { phase: "Failed" }, { zxid: "0x2", time: LATE }];
    const { bases, ranges } = holdingsOf(
      null,
      backup,
      ...others.map((it) => ({ ...backup, ...it })),
    );
    expect(bases.map(({ zxid }) => zxid)).toEqual(["0x2", "0x1"]);
    expect(ranges.map(({ toMs }) => toMs)).toEqual([EARLY, LATE].map(Date.parse));
  });
});

test.each([
  [["Ready", "QuorumAvailable"], "well"],
  [["QuorumAvailable", "Progressing"], "changing"],
  [["QuorumAvailable", "Degraded"], "degraded"],
  [["Degraded"], "not serving"],
  [["Ready", "QuorumAvailable", "Stalled"], "degraded"],
  [[], "no status"],
])("summarise() calls an Ensemble with %j %s", (types, state) => {
  const conditions = types.map((type) => ({ type, status: "True" }));
  expect(summarise(objectWith({ conditions })).state).toBe(state);
});
