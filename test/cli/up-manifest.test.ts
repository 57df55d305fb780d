/** What `ensemble up` makes of the shipped examples. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { createManifestReader } from "../../src/cli/up/read-manifest.ts";
import { defaultSpec } from "../../src/operator/index.ts";

function open() {
  const notes: string[] = [];
  return { notes, read: createManifestReader("e.yaml", (_, ...lines) => notes.push(...lines)) };
}

const example = (name: string) => readFileSync(`manifests/examples/${name}.yaml`, "utf8");

test.each(["single", "three", "five-with-observers"])("%s runs with the defaults", (name) => {
  const { notes, read } = open();
  const { spec } = read(example(name));
  const { replicas, observers, config } = spec;
  expect(spec).toEqual({ ...defaultSpec(), replicas, observers, config });
  expect(notes).toEqual([expect.stringMatching(/^Ignored outside Kubernetes: spec\./u)]);
});

test("an edit names only what it adds", () => {
  const { notes, read } = open();
  for (const more of ["", "", "  deletionProtection: true\n"]) read(example("three") + more);
  expect(notes.slice(1)).toEqual(["Ignored outside Kubernetes: spec.deletionProtection"]);
});

test.each([
  "tls: { dnsNames: [a.example] }",
  "bootstrap: { restore: { store: a } }",
  "paused: true",
])("%s is refused", (field) => {
  expect(() => open().read(`${example("three")}  ${field}\n`)).toThrow("not supported by");
});
