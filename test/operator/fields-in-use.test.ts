import { expect, test } from "vitest";
import type { KubeObject } from "../../src/kube/index.ts";
import { describeFieldsInUse } from "../../src/operator/fields-in-use.ts";

const KEY = "ensemble.dev/fields-in-use";

function cacheOf(plural: string, specs: readonly unknown[], hasSynced = true) {
  return {
    hasSynced,
    suspended: [] as string[],
    holds: (type: { plural: string }) => type.plural === plural,
    all: () => specs.map((spec) => ({ spec }) as unknown as KubeObject),
  };
}

test("only declared fields are listed, three levels deep", () => {
  const ensembles = cacheOf("ensembles", [
    { config: { tickTime: 1 }, podTemplate: { affinity: { mine: {} }, labels: { a: "b" } } },
    { service: { client: { port: 2181 } }, unknown: 1 },
    undefined,
  ]);
  const backups = cacheOf("ensemblebackups", [{ resources: { ["k".repeat(3000)]: { a: 1 } } }]);
  expect(describeFieldsInUse([ensembles, backups], {})[KEY]!.split(" ")).toEqual([
    ...["Ensemble:config", "Ensemble:podTemplate", "Ensemble:podTemplate.affinity"],
    ...["Ensemble:podTemplate.labels", "Ensemble:service", "Ensemble:service.client"],
    ...["Ensemble:service.client.port", "EnsembleBackup:resources"],
  ]);
});

test("a claim that is moving uses a field of its status", () => {
  const wordsFor = (status: object) => {
    const cache = {
      ...cacheOf("ensembletenants", []),
      all: () => [{ status } as unknown as KubeObject],
    };
    return describeFieldsInUse([cache], {})[KEY];
  };
  expect(wordsFor({ move: { step: "Copying" } })).toBe("EnsembleTenant:status.move");
  expect(wordsFor({ phase: "Ready" })).toBe("");
});

test("a kind that cannot be listed keeps its words, and holds up no other", () => {
  const caches = [cacheOf("ensembles", [{ paused: true }]), cacheOf("ensembletenants", [], false)];
  const present = { [KEY]: "Ensemble:replicas EnsembleTenant:overlapSeconds" };
  expect(describeFieldsInUse(caches, present)).toEqual({
    [KEY]: "Ensemble:paused EnsembleTenant:overlapSeconds",
  });
});

test("no word is removed while a namespace is suspended", () => {
  const cache = { ...cacheOf("ensembles", [{ paused: true }]), suspended: ["flooded"] };
  expect(describeFieldsInUse([cache], { [KEY]: "Ensemble:paused Ensemble:replicas" })).toEqual({
    [KEY]: "Ensemble:paused Ensemble:replicas",
  });
});
