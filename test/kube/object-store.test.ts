import { expect, test } from "vitest";
import type { KubeObject } from "../../src/kube/index.ts";
import { ObjectStore } from "../../src/kube/object-store.ts";

const objectOf = (name: string, group: string, resourceVersion = "1"): KubeObject => {
  return { apiVersion: "v1", kind: "Pod", metadata: { name, uid: name, resourceVersion }, group };
};

test("groups follow changes, deletions and new lists", () => {
  const store = new ObjectStore((object) => String(object["group"]));
  const groups = () =>
    ["x", "y"].map((group) => store.inGroup(group).map(({ metadata }) => metadata.name));
  store.replace([objectOf("a", "x"), objectOf("b", "x")]);
  store.put(objectOf("a", "x", "2"));
  expect(store.inGroup("x")).toEqual([objectOf("a", "x", "2"), objectOf("b", "x")]);
  store.put(objectOf("a", "y", "3"));
  expect(groups()).toEqual([["b"], ["a"]]);
  store.delete("b");
  expect(groups()).toEqual([[], ["a"]]);
  store.replace([objectOf("c", "x")]);
  expect(groups()).toEqual([["c"], []]);
});
