/** Tests of when a child is applied again: something else is wanted, or somebody has changed it. */

import { expect, test } from "vitest";
import { AppliedChildren, marked } from "../../../src/operator/objects/applied-children.ts";

const WANTED = {
  apiVersion: "v1",
  kind: "Service",
  metadata: { name: "zk", namespace: "default", annotations: { team: "blue" } },
  spec: { ports: [{ port: 2181 }], memory: "1024Mi" },
};

/** Returns the object as the API server has it: with defaults, and some values in another form. */
function live(spec: object = {}, wanted: typeof WANTED = WANTED) {
  const { metadata, ...rest } = marked(wanted);
  return {
    ...rest,
    metadata: { ...metadata, uid: "uid-1", resourceVersion: "7" },
    spec: { ...wanted.spec, ports: [{ port: 2181, protocol: "TCP" }], ...spec },
  };
}

test("isApplied() returns false for a missing object", () => {
  expect(new AppliedChildren().isApplied(WANTED, undefined)).toBe(false);
});

test("isApplied() returns true for an object that an earlier operator applied", () => {
  expect(new AppliedChildren().isApplied(WANTED, live())).toBe(true);
});

test("isApplied() returns false if the object has a field that is no longer wanted", () => {
  const less = { ...WANTED, metadata: { ...WANTED.metadata, annotations: {} } };
  expect(new AppliedChildren().isApplied(less as typeof WANTED, live())).toBe(false);
});

test("a value that the API server converts to another form is applied only once", () => {
  const applied = new AppliedChildren();
  const canonical = live({ memory: "1Gi" });
  expect(applied.isApplied(WANTED, canonical)).toBe(false);
  applied.remember(WANTED, canonical);
  expect(applied.isApplied(WANTED, canonical)).toBe(true);
});

test("isApplied() notices somebody else's change of the spec, but ignores the status", () => {
  const applied = new AppliedChildren();
  applied.remember(WANTED, live());
  const { metadata, ...rest } = live();
  const touched = { ...rest, status: { ready: true }, metadata: { ...metadata, generation: 2 } };
  expect(applied.isApplied(WANTED, touched)).toBe(true);
  expect(applied.isApplied(WANTED, live({ memory: "2Gi" }))).toBe(false);
});
