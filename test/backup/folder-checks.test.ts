/** The archiver's periodic checks of a directory with many unmerged segments. */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { describe, expect, test } from "vitest";
import { PeriodicListing } from "../../src/backup/archive/periodic-listing.ts";
import { findRanges } from "../../src/backup/archive/recovery-ranges.ts";
import { openStore } from "../../src/backup/index.ts";
import { withFailingCalls } from "../support/failing-calls.ts";
import { SLOW } from "../support/scale.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { unmergedArchive } from "./support/unmerged-archive.ts";

let original: ReturnType<typeof unmergedArchive> | undefined;

describe.each([
  ["of the whole history", {}],
  ["since the newest base backup", { from: { kind: "latest" } }],
] as const)("a check %s", SLOW, (_, options) => {
  test("reads the directory only in its turn, or if a segment is missing", async () => {
    const history = await (original ??= unmergedArchive(11_000, 10_500));
    const root = temporaryFolder();
    const { objects } = history.store;
    const later = history.store.named("/log/").slice(-10);
    for (const [name, content] of objects) {
      mkdirSync(path.dirname(`${root}/${name}`), { recursive: true });
      if (!later.includes(name)) writeFileSync(`${root}/${name}`, content);
    }
    const [store, listing] = [await openStore(root), new PeriodicListing()];
    const add = (name: string) => store.create(name, [objects.get(name)!]);
    const addElsewhere = (name: string) => writeFileSync(`${root}/${name}`, objects.get(name)!);
    /** Returns whether it has read the directory, and how many segments the archive lacks. */
    const check = async () => {
      const open = () => listing.open(store, "demo", options);
      const { calls, result } = await withFailingCalls(root, () => false, open);
      const lackCount = Number(history.zxid - findRanges(result!).at(-1)!.to.zxid);
      return [calls.includes("opendir /demo/log"), lackCount];
    };
    expect(await check()).toEqual([true, 10]);
    await add(later[0]!);
    expect(await check()).toEqual([false, 9]);
    addElsewhere(later[1]!);
    await add(later[2]!);
    expect(await check()).toEqual([true, 7]);
    addElsewhere(later[3]!);
    const next = [await check(), await check(), await check(), await check()];
    expect(next.filter(([hasRead]) => hasRead).length).toBeLessThan(3);
    expect(next.at(-1)![1]).toBe(6);
    rmSync(`${root}/${later[2]}`);
    expect(await check()).toEqual([true, 8]);
  });
});
