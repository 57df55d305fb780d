/** Which pods are marked again, so that their kubelets deliver a change of a copy's mark. */
import { expect, test, vi } from "vitest";
import type { Tenant } from "../../../src/config/index.ts";
import type { KubeClient, KubeObject } from "../../../src/kube/index.ts";
import { markPods, type Member } from "../../../src/operator/tenants/served-tenants.ts";

const TENANT = { name: "shop.app", revision: "same" } as Tenant;
const SECRET = { metadata: { resourceVersion: "7" } } as KubeObject;

const FILES = {
  marks: { tenants: [TENANT], copies: [TENANT.name] },
  adopts: { tenants: [{ ...TENANT, adoptCopy: true as const }], copies: [] },
  ignores: { tenants: [TENANT], copies: ["shop.other"] },
};

test.each([
  ["marks", false, true],
  ["marks", true, false],
  ["adopts", true, true],
  ["adopts", false, false],
  ["ignores", true, false],
  ["ignores", false, false],
] as const)(
  "the file %s a copy, a member has the mark: %s, reminder: %s",
  async (file, isCopy, isDue) => {
    const annotations = { "ensemble.dev/tenants": "7/0" };
    const pod = { metadata: { name: "zk-0", annotations } };
    const report = { tenants: [{ ...TENANT, isCopy }] };
    const member = { sid: 1, pod, hasVolume: true, report } as unknown as Member;
    const client = { apply: vi.fn<KubeClient["apply"]>() } as unknown as KubeClient;
    expect(await markPods(client, [member], SECRET, FILES[file])).toBe(isDue);
  },
);
