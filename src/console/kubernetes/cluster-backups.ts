/** An Ensemble's backups, read from its custom resources with the caller's permissions. */
import { setTimeout as sleep } from "node:timers/promises";
import { EnsembleError, type Clock, withContext } from "../../base/index.ts";
import type { KubeObject } from "../../kube/index.ts";
import { attempt } from "../../kube/user/index.ts";
import { BACKUP, SCHEDULE, STORE } from "../../operator/index.ts";
import {
  buildManifest,
  listOf,
  outcomeOf,
  requireOperator,
  specOf,
  chooseStore,
  type ClusterEnsemble,
} from "../../operator/inspect/index.ts";
import type { Unavailable } from "../api/call.ts";
import type { Backups } from "../backups/backups.ts";
import { ConsoleError } from "../console-error.ts";
import { reachArchive } from "./archiver-pod.ts";
import { withConsoleErrors } from "./cluster-context.ts";
import { summariseArchive } from "./summarise-archive.ts";
import { findDenial, type AccessCheck } from "./permissions.ts";

const POLL_MS = 1000;
/** A longer backup continues, but no longer blocks the console's other jobs. */
const BACKUP_MS_MAX = 3_600_000;

export async function findBackups(
  target: ClusterEnsemble,
  may: AccessCheck,
  clock: Clock,
): Promise<Backups | Unavailable> {
  const { cluster, name } = target;
  const { namespace } = cluster;
  const lists = await attempt(
    Promise.all([listOf(target, SCHEDULE), listOf(target, BACKUP), chooseStore(target)]),
  );
  if (lists instanceof EnsembleError) {
    if (lists.code === "notServing") throw lists;
    const missing = `This Ensemble has no backups. Create an ${STORE.kind} and an ${SCHEDULE.kind}`;
    return { unknown: lists.code === "noNode" ? `${missing} for it` : lists.message };
  }
  const [schedules, backups, store] = lists;
  const storeName = store.metadata.name;
  const isInStore = (object: KubeObject): boolean => specOf(object)["store"] === storeName;
  const schedule = schedules.find(isInStore);
  const objects = { storeName, schedule, backups: backups.filter(isInStore) };
  const refusal = await findDenial(may, { verb: "create", type: BACKUP, namespace });
  const restore = `kubectl ensemble restore ${name} -n ${namespace} --store ${storeName}`;
  const fullRestore = withContext(restore, target.cluster.flags);
  return {
    describe: async () => summariseArchive(target.ensemble, objects, clock.wallMs()),
    backUp:
      refusal === null
        ? () => withConsoleErrors(backUp(target, storeName, clock))
        : { unknown: refusal },
    ...(await reachArchive(target, { store, schedule }, may, clock)),
    fullRestore,
  };
}

async function backUp(target: ClusterEnsemble, store: string, clock: Clock): Promise<void> {
  const { cluster } = target;
  await requireOperator(target, { clock });
  const naming = { name: undefined, wallMs: clock.wallMs() };
  const object = await cluster.create(BACKUP, buildManifest(BACKUP, target, naming, { store }));
  const { name } = object.metadata;
  for (let waitedMs = 0; waitedMs < BACKUP_MS_MAX; waitedMs += POLL_MS) {
    await sleep(POLL_MS);
    const current = await attempt(cluster.get(BACKUP, name));
    if (current instanceof EnsembleError) {
      if (current.code === "notServing") continue;
      throw current;
    }
    const { phase, message } = outcomeOf(current);
    if (phase === "Complete") return;
    // The operator would start a refused backup whenever the reason is gone.
    if (phase === "Refused") await attempt(cluster.delete(BACKUP, object));
    if (phase === "Refused" || phase === "Failed") {
      throw new ConsoleError("failed", `Backup ${name} failed: ${message}`);
    }
  }
  throw new ConsoleError("failed", `${BACKUP.kind} ${name} is still running after an hour`);
}
