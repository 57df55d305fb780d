import { describe, expect, test } from "vitest";
import { defaultSpec, findUnusedFields } from "../../../src/operator/index.ts";

describe("findUnusedFields()", () => {
  test("returns nothing for defaults and for fields that 'ensemble up' supports", () => {
    const spec = { ...defaultSpec(), replicas: 5, observers: 2, config: { tickTime: "2000" } };
    const retention = { whenScaled: "Delete", whenDeleted: "Retain" } as const;
    const storage = { ...spec.storage, retention };
    expect(findUnusedFields({ ...spec, storage })).toEqual([]);
  });

  test("returns added containers and DNS settings", () => {
    const spec = defaultSpec();
    const added = [{ name: "agent", image: "agent:1" }];
    const fields = { sidecars: added, initContainers: added, dnsConfig: {}, hostAliases: [{}] };
    expect(findUnusedFields({ ...spec, podTemplate: { ...spec.podTemplate, ...fields } })).toEqual(
      Object.keys(fields).map((field) => `spec.podTemplate.${field}`),
    );
  });

  test("returns each unsupported field that differs from its default", () => {
    const spec = defaultSpec();
    expect(
      findUnusedFields({
        ...spec,
        version: "1.2.3",
        storage: { ...spec.storage, size: "20Gi", logVolume: { size: "1Gi" } },
        hibernated: true,
        tls: { quorum: { secretName: "certificates" } },
        bootstrap: { restore: { backup: "monday" } },
        paused: true,
        recovery: { survivor: 1, ensembleUid: "a", zxid: "0x1", acceptDataLoss: true },
      }).sort(),
    ).toEqual([
      "spec.bootstrap.restore",
      "spec.hibernated",
      "spec.paused",
      "spec.recovery",
      "spec.storage.logVolume",
      "spec.storage.size",
      "spec.tls.quorum",
      "spec.version",
    ]);
  });
});
