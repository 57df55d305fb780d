/** A `World` with the ensemble `zk`, a store, and the controllers of both. */
import { onTestFinished } from "vitest";
import type { Condition } from "../../../../src/operator/api/conditions.ts";
import type { EnsembleStatus } from "../../../../src/operator/api/status-schema.ts";
import type { Json } from "../../../kube/support/fake-api-server.ts";
import { World } from "./world.ts";

const DEFAULTS = {
  EnsembleBackupStore: { s3: { bucket: "b" }, recipients: [] },
  EnsembleBackupSchedule: {
    ...{ ensemble: "zk", store: "zk", schedule: "0 2 * * *", timeZone: "UTC" },
    ...{ baseAfter: 1000, suspended: false, retention: {} },
  },
  EnsembleBackup: { ensemble: "zk", store: "zk", deadlineSeconds: 3600 },
  EnsembleRestore: { ensemble: "zk", store: "zk", deadlineSeconds: 3600 },
};

type Status = EnsembleStatus & { conditions: Condition[]; connectString: string };

export const BOOTSTRAP = { bootstrap: { restore: { store: "zk", allowEmpty: true } } };

export async function openBackupWorld(restartsOperator = false) {
  const world = await World.open();
  onTestFinished(() => world.close());
  const backups = world.withBackups();
  world.restartsOperator = restartsOperator;
  const { server } = world;
  const create = (kind: keyof typeof DEFAULTS, name = "zk", spec: Json = {}, more: Json = {}) =>
    server.create(`${kind.toLowerCase()}s`, {
      ...{ apiVersion: "ensemble.dev/v1", kind, spec: { ...DEFAULTS[kind], ...spec } },
      metadata: { name, namespace: "default", creationTimestamp: world.now(), ...more },
    });
  const statusOf = (kind: string, name = "zk") =>
    (server.get(`ensemble${kind}s`, name)?.["status"] as Status | undefined) ?? ({} as Status);
  const pass = async (seconds: number): Promise<void> => {
    for (let step = 0; step < seconds * 5; step += 1) await world.step();
  };
  create("EnsembleBackupStore");
  return {
    ...{ world, backups, server, create, statusOf, pass },
    want: (spec: Json = {}) => world.apply({ tls: { enabled: false }, ...spec }),
    whenReady: () => world.until(() => world.condition("Ready") === "True/AsWanted"),
    whenPhase: (kind: string, name: string, phase: string) =>
      world.until(() => statusOf(kind, name).phase === phase, `${kind} ${name} is ${phase}`),
  };
}

export type BackupWorld = Awaited<ReturnType<typeof openBackupWorld>>;
