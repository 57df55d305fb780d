/** Argo CD's Lua and Flux's kstatus evaluate the statuses that the operator writes. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { load } from "js-yaml";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import type { KubeClient, KubeObject } from "../../src/kube/index.ts";
import { KINDS } from "../../src/operator/api/kinds.ts";
import { STORE } from "../../src/operator/backup/resources.ts";
import { report } from "../../src/operator/objects/phase-status.ts";
import { World } from "../operator/reconcile/support/world.ts";
import { compileGitOps } from "./support/gitops.ts";

const { data: SCRIPTS } = load(readFileSync("manifests/argocd-health.yaml", "utf8")) as {
  data: Record<string, string>;
};

let program: string;

beforeAll(async () => {
  program = await compileGitOps();
}, 20 * 60_000);

/** Returns the verdicts of Argo CD and of Flux. */
function evaluate(object: Record<string, unknown>): string {
  const script = SCRIPTS[`resource.customizations.health.ensemble.dev_${String(object["kind"])}`]!;
  const output = execFileSync(program, [script], {
    input: JSON.stringify(object),
    encoding: "utf8",
  });
  const { argo, flux, message } = JSON.parse(output) as Record<string, string>;
  expect(message).toMatch(/^[A-Za-z].* /u);
  return `${argo} ${flux}`;
}

function objectOf(kind: string, status: unknown, generation = 1) {
  const metadata = { name: "a", namespace: "b", uid: "c", resourceVersion: "1", generation };
  return { apiVersion: "ensemble.dev/v1", kind, metadata, spec: {}, status };
}

test.each(["Ensemble", ...KINDS.map(({ kind }) => kind)])("a new %s is not ready", (kind) => {
  const crd = readFileSync(`crds/ensemble.dev_${kind.toLowerCase()}s.yaml`, "utf8");
  expect(crd).toMatch(/default:\s+observedGeneration: -1/u);
  expect(evaluate(objectOf(kind, { observedGeneration: -1 }))).toBe("Progressing InProgress");
});

test("an ensemble is evaluated by what it does", async () => {
  const world = await World.open();
  onTestFinished(() => world.close());
  const after = async (type: string, state: string): Promise<string> => {
    await world.until(() => world.condition(type) === state);
    return evaluate(world.ensemble());
  };
  world.apply({ replicas: 3 });
  world.startOperator();
  expect(await after("Progressing", "True/Forming")).toBe("Progressing InProgress");
  expect(await after("Ready", "True/AsWanted")).toBe("Healthy Current");
  // An ensemble that waits for its upgrade passes `helm --wait`, which uses kstatus.
  world.apply({ upgrades: { window: { schedule: "0 0 29 2 *", minutes: 1 } } });
  await world.upgradeOperator("ensemble:2.0.0");
  expect(await after("Upgraded", "False/AwaitsWindow")).toBe("Healthy Current");
  world.apply({ config: { tickTime: 1000 } });
  expect(evaluate(world.ensemble())).toBe("Progressing InProgress");
  expect(await after("Progressing", "True/Rolling")).toBe("Progressing InProgress");
  await after("Ready", "True/AsWanted");
  world.apply({ config: { tickTime: "soon" } });
  expect(await after("Stalled", "True/SpecRefused")).toBe("Degraded Failed");
  world.apply({ config: { tickTime: 1000 }, hibernated: true });
  expect(await after("QuorumAvailable", "False/Hibernated")).toMatch(/^Suspended /u);
  world.apply({ hibernated: false });
  await after("Ready", "True/AsWanted");
  for (const sid of [1, 2]) world.members().stop(sid);
  expect(await after("Degraded", "True/QuorumLost")).toBe("Degraded InProgress");
});

test.each([
  ["EnsembleBackupStore", "Listing", "Progressing InProgress"],
  ["EnsembleBackupStore", "Listed", "Healthy Current"],
  ["EnsembleBackupStore", "NotListed", "Degraded Failed"],
  ["EnsembleBackupSchedule", "Starting", "Progressing InProgress"],
  ["EnsembleBackupSchedule", "Archiving", "Healthy Current"],
  ["EnsembleBackupSchedule", "NotArchiving", "Degraded Failed"],
  ["EnsembleBackupSchedule", "Suspended", "Suspended Current"],
  ["EnsembleBackupSchedule", "Refused", "Degraded Failed"],
  ["EnsembleBackup", "Running", "Progressing InProgress"],
  ["EnsembleBackup", "Complete", "Healthy Current"],
  ["EnsembleBackup", "Failed", "Degraded Failed"],
  ["EnsembleTenant", "NotGranted", "Progressing InProgress"],
  ["EnsembleTenant", "Ready", "Healthy Current"],
  ["EnsembleTenant", "PathTaken", "Degraded Failed"],
  ["EnsembleRestore", "Preparing", "Progressing InProgress"],
  ["EnsembleRestore", "AwaitsConsent", "Suspended InProgress"],
  ["EnsembleRestore", "Restoring", "Progressing InProgress"],
  ["EnsembleRestore", "Complete", "Healthy Current"],
])("an %s that is %s is %s", async (kind, phase, expected) => {
  let status: unknown;
  const client = { apply: async (_: unknown, written: KubeObject) => (status = written["status"]) };
  const said = { phase, message: "Some words", isWarning: true, wallMs: 0 };
  await report(client as unknown as KubeClient, STORE, objectOf(kind, undefined), said);
  expect(evaluate(objectOf(kind, status))).toBe(expected);
  expect(evaluate(objectOf(kind, status, 2))).toBe("Progressing InProgress");
});
