import { expect, test } from "vitest";
import type { KubeObject } from "../../../src/kube/index.ts";
import { ReleaseCache } from "../../../src/operator/members/index.ts";
import type { EnsembleTarget } from "../../../src/operator/members/member-access.ts";

test("a member is asked until it answers, and again when its pod has changed", async () => {
  const cache = new ReleaseCache();
  const target = { members: [{ sid: 1 }, { sid: 2 }] } as unknown as EnsembleTarget;
  const read = async (versions: string[], answers: [number, string][]) => {
    const pods = versions.map((resourceVersion, index) => {
      return [index + 1, { metadata: { resourceVersion } } as KubeObject] as const;
    });
    let asked: number[] = [];
    const releases = await cache.read(target, new Map(pods), ({ members }) => {
      asked = members.map(({ sid }) => sid);
      return Promise.resolve(new Map(answers));
    });
    return [asked, Object.fromEntries(releases)];
  };
  expect(await read(["1", "1"], [[1, "0.6.0"]])).toEqual([[1, 2], { 1: "0.6.0" }]);
  expect(await read(["1", "1"], [[2, "9.0.0"]])).toEqual([[2], { 1: "0.6.0", 2: "9.0.0" }]);
  expect(await read(["2", "1"], [])).toEqual([[1], { 2: "9.0.0" }]);
});
