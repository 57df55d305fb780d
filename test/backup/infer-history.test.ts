/** Which history a command reads if the user names none. */
import { expect, test } from "vitest";
import { inferHistory } from "../../src/backup/archive/infer-history.ts";
import type { RecoveryTarget } from "../../src/backup/index.ts";
import { prepareTree } from "../../src/backup/restore/prepare-tree.ts";
import { chooseEnsemble } from "../../src/cli/backup/choose-ensemble.ts";
import { makeZxid } from "../../src/wire/index.ts";
import { ArchivedHistory, MemoryStore, START_MS } from "./support/archived-history.ts";

const MINUTE_MS = 60_000;
const LATEST: RecoveryTarget = { kind: "latest" };
const minute = (count: number): RecoveryTarget => ({
  kind: "time",
  timeMs: START_MS + count * MINUTE_MS,
});

/** `zk` has the minutes 1 to 4, and `zk~2` has two moments from minute `from` on. */
async function layOut(second: "restored" | "rebuilt" | "elsewhere", from = 12) {
  const store = new MemoryStore();
  const [first, next] = [new ArchivedHistory(store, "zk"), new ArchivedHistory(store, "zk~2")];
  first.origin = { historyId: "a", members: ["zk1:2888"] };
  next.origin = { historyId: "b", members: [second === "elsewhere" ? "test:2888" : "zk1:2888"] };
  for (let count = 1; count <= 4; count++) {
    first.create(`/n${count}`, count);
    await (count === 1 ? first.addBase() : first.addSegment(count, count));
  }
  next.skewMs = second === "rebuilt" ? 1 : 0;
  next.create("/n1", 1);
  if (second !== "rebuilt") prepareTree(next.tree, (next.zxid = makeZxid(1024, 7)), []);
  next.skewMs = (from - 2) * MINUTE_MS;
  next.create("/later", 2);
  await next.addBase();
  next.create("/last", 3);
  await next.addSegment(3, 3);
  const infer = (target: RecoveryTarget, names = ["zk", "zk~2"]) =>
    inferHistory(store, names, target);
  return Object.assign(infer, { store });
}

test("after a restore the moment decides, and without one the newest history is meant", async () => {
  const infer = await layOut("restored");
  const targets: RecoveryTarget[] = [
    LATEST,
    minute(0),
    minute(3),
    minute(8),
    minute(12),
    minute(99),
  ];
  targets.push({ kind: "before", zxid: makeZxid(1, 3) }, { kind: "zxid", zxid: makeZxid(1024, 9) });
  const names = await Promise.all(targets.map((target) => infer(target)));
  expect(names).toEqual(["zk~2", "zk", "zk", "zk", "zk~2", "zk~2", "zk", "zk~2"]);
  expect(await infer(minute(3), ["other", "zk"])).toBeNull();
});

test.each(["rebuilt", "elsewhere"] as const)(
  "an ensemble that is %s is never taken for the newest",
  async (second) => {
    const infer = await layOut(second);
    expect([await infer(LATEST), await infer(minute(99))]).toEqual([null, null]);
    expect(await infer(minute(3))).toBe("zk");
  },
);

test("the user chooses if two histories hold the moment, or the first has gone on", async () => {
  expect(await (await layOut("rebuilt"))({ kind: "zxid", zxid: makeZxid(1, 3) })).toBeNull();
  const infer = await layOut("restored", 2);
  expect([await infer(minute(3)), await infer(LATEST)]).toEqual([null, null]);
});

test("a name that two histories share selects the first only for a target in it", async () => {
  const { store } = await layOut("restored");
  const choose = (name: string, target?: RecoveryTarget) =>
    chooseEnsemble(store, name, { remark: () => undefined }, target && { target });
  for (const target of [undefined, LATEST, minute(12)])
    await expect(choose("zk", target)).rejects.toThrow("has backups of zk~1, zk~2: select one");
  const chosen = [choose("zk", minute(3)), choose("zk~1", LATEST), choose("zk~2")];
  expect(await Promise.all(chosen)).toEqual(["zk", "zk", "zk~2"]);
});
