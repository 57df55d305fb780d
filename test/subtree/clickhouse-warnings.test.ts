import { expect, test } from "vitest";
import { openAcl } from "../../src/wire/index.ts";
import { planOf, type PresentNode } from "./plan-of.ts";

function node(subpath: string, data = "", version = 0): PresentNode {
  const plain = { acl: openAcl, kind: "persistent", ttlMs: null, counter: 0 } as const;
  return { ...plain, subpath, data: Buffer.from(data), version, aversion: 0, isEphemeral: false };
}

/** A table whose replicas have these schema versions. */
function table(name: string, versions: string[], schema = "a", version = 0): PresentNode[] {
  const replicas = versions.flatMap((text, at) => [
    node(`${name}/replicas/r${at}`),
    node(`${name}/replicas/r${at}/metadata_version`, text),
  ]);
  return [
    node(name),
    node(`${name}/metadata`, schema, version),
    node(`${name}/replicas`),
    ...replicas,
  ];
}

async function warningsOf(wanted: PresentNode[], present: PresentNode[] = [], root = "/ch") {
  const options = { root, deletesExtra: false, raiseMax: 0 };
  return (await planOf([node(""), ...wanted], [node(""), ...present], options)).warnings;
}

test("an import names the altered tables, and no others", async () => {
  const wanted = [...table("/a", ["1", "2"]), ...table("/b", ["0"]), ...table("/c", ["v1"])];
  expect(await warningsOf(wanted)).toEqual([
    expect.stringMatching(/version: \/ch\/a\. .*RESTORE/u),
  ]);
});

test("a long list is shortened", async () => {
  const wanted = Array.from({ length: 12 }, (_, at) => table(`/t${at}`, ["1"])).flat();
  expect(await warningsOf(wanted)).toEqual([expect.stringContaining("/ch/t9 and 2 more.")]);
});

test("an existing table counts only if the import changes its schema", async () => {
  expect(await warningsOf(table("/a", ["2"]), table("/a", ["2"], "a", 2))).toEqual([]);
  expect(await warningsOf(table("/a", ["2"]), table("/a", ["3"], "b", 3))).toHaveLength(1);
});

test("Keeper's own znodes count only at the root", async () => {
  const wanted = [node("/keeper"), node("/keeper/feature_flags")];
  expect(await warningsOf(wanted, [], "/")).toEqual([expect.stringContaining("Delete '/keeper'")]);
  expect(await warningsOf(wanted)).toEqual([]);
});
