/** Labels that Kubernetes would refuse on every child are refused once, with their field. */
import { expect, test } from "vitest";
import { findMetadataProblems } from "../../../src/operator/desired/addition-problems.ts";

test("valid labels and annotations pass", () => {
  const labels = { "example.com/Team_1": "a.b-c", empty: "" };
  expect(findMetadataProblems({ labels, annotations: { note: "any text!" } })).toEqual([]);
});

test.for([
  [{ labels: { ok: "bad value!" } }, "the label ok: expected"],
  [{ labels: { "bad key": "a" } }, "the key 'bad key'"],
  [{ annotations: { "a/b/c": "a" } }, "the key 'a/b/c'"],
] as const)("%j is refused", ([metadata, words]) => {
  expect(findMetadataProblems(metadata)).toEqual([
    expect.stringContaining(`spec.commonMetadata: ${words}`),
  ]);
});
