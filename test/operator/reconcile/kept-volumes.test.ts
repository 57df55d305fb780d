import { expect, test } from "vitest";
import { isPinned } from "../../../src/operator/reconcile/children/kept-volumes.ts";

const bound = (key: string) => ({
  nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [{ key }] }] } },
});
const hostPath = { path: "/data" };

test.each([
  [bound("kubernetes.io/hostname"), true],
  [bound("topology.topolvm.io/node"), true],
  [bound("topology.ebs.csi.aws.com/zone"), true],
  [{ hostPath, ...bound("kubernetes.io/hostname") }, true],
  [{ hostPath }, false],
  [bound("kubernetes.io/os"), false],
  [bound("topology.kubernetes.io/region"), false],
  [{}, false],
])("a volume with %j is pinned: %s", (spec, expected) => {
  expect(isPinned({ object: { spec } } as never)).toBe(expected);
});
