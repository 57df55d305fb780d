import { expect, test } from "vitest";
import { readEnsemble } from "../../../src/operator/index.ts";
import { SpecGate } from "../../../src/operator/reconcile/spec-gate.ts";
import { findUnsupported } from "../../../src/operator/reconcile/unsupported.ts";
import { wantedOf } from "../../../src/operator/reconcile/wanted.ts";

function problemsOf(value: string): string[] {
  const spec = { podTemplate: { env: [{ name: "JVMFLAGS", value }] } };
  const object = {
    apiVersion: "ensemble.dev/v1",
    kind: "Ensemble",
    metadata: { name: "zk" },
    spec,
  };
  return findUnsupported(readEnsemble(object, "test"), null);
}

test("Java flags that would stop a member are refused before any pod gets them", () => {
  expect(problemsOf("-Dzookeeper.skipACL=yes")).toEqual([
    expect.stringMatching(/^spec\.podTemplate\.env: .*skipACL: expected it in spec\.config/u),
  ]);
  expect(problemsOf("-Xmx1g -Dzookeeper.DigestAuthenticationProvider.superDigest=super:x")).toEqual(
    [],
  );
});

const REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution";

test.each([
  [[{ topologyKey: "zone" }], true],
  [null, true],
  [{ topologyKey: "zone" }, false],
  [[null], false],
  ["zone", false],
])("the affinity terms %j are accepted: %s", (terms, isAccepted) => {
  const affinity = {
    podAntiAffinity: { [REQUIRED]: terms },
    nodeAffinity: { [REQUIRED]: { nodeSelectorTerms: terms } },
  };
  const object = {
    apiVersion: "ensemble.dev/v1",
    kind: "Ensemble",
    metadata: { name: "zk" },
    spec: { podTemplate: { affinity } },
  };
  const read = () => readEnsemble(object, "test");
  if (isAccepted) {
    expect(findUnsupported(read(), null)).toEqual([]);
    return;
  }
  expect(read).toThrow(
    new RegExp(`spec.podTemplate.affinity.podAntiAffinity.${REQUIRED}.*: expected`, "u"),
  );
  expect(read).toThrow(/spec.podTemplate.affinity.nodeAffinity.\w+.nodeSelectorTerms.*: expected/u);
});

test.each([[{ topologyKey: "zone" }], [[null]], ["zone"], [1]])(
  "the affinity terms %j stop neither deletion nor repairs if no spec was ever accepted",
  (terms) => {
    const wantedWith = (metadata: object) => {
      const object = {
        apiVersion: "ensemble.dev/v1",
        kind: "Ensemble",
        metadata: { name: "zk", ...metadata },
        spec: { podTemplate: { affinity: { podAntiAffinity: { [REQUIRED]: terms } } } },
        status: { phase: "Running" },
      };
      const chosen = new SpecGate().choose(object, null);
      return wantedOf({ object, ...chosen, restore: null, defaultImage: "ensemble" } as never);
    };
    expect(wantedWith({ deletionTimestamp: "2027-01-01T00:00:00Z" }).isDeleted).toBe(true);
    expect(wantedWith({})).toMatchObject({ isDeleted: false, requiresZoneSpread: false });
  },
);

test.each([
  ["Importing", 1],
  ["Recovering", 0],
])("ensemble.clickhouse with an import in phase %s has %i problems", (phase, count) => {
  const spec = {
    config: { "ensemble.clickhouse": true },
    bootstrap: { import: { servers: ["old:2181"] } },
  };
  const object = { apiVersion: "ensemble.dev/v1", kind: "Ensemble", metadata: { name: "zk" } };
  const status = { phase, ensembleUid: "uid-1" };
  expect(findUnsupported(readEnsemble({ ...object, spec, status }, "test"), null)).toHaveLength(
    count,
  );
});
