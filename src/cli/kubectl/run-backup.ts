/** `kubectl ensemble backup`: creates an `EnsembleBackup`, and waits until it is complete. */
import { EnsembleError } from "../../base/index.ts";
import { attempt } from "../../kube/user/index.ts";
import { BACKUP } from "../../operator/index.ts";
import {
  buildManifest,
  requireOperator,
  findEnsemble,
  requireObject,
} from "../../operator/inspect/index.ts";
import { escapeLine } from "../../system/index.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output } from "../shared/output/output.ts";
import {
  PhaseWaiter,
  readStoreName,
  describeRecoveryPoint,
  formatManifest,
} from "./phase-waiter.ts";
import type { BackupFlags } from "./phase-waiter.ts";

export async function runBackup(
  given: string | undefined,
  flags: BackupFlags,
  deps: CommandDeps,
): Promise<void> {
  const output = new Output(flags, deps);
  const waiter = new PhaseWaiter(flags, deps, output);
  const target = await findEnsemble(given, flags, deps.env);
  requireObject(target);
  const { cluster, ensemble } = target;
  const store = await readStoreName(target, flags.store);
  const naming = { name: flags.name, wallMs: deps.clock.wallMs() };
  const manifest = buildManifest(BACKUP, target, naming, { store });
  if (flags.dryRun === true) {
    output.result(manifest, formatManifest);
    return;
  }
  if (ensemble.spec.hibernated) {
    const message = `${target.name} is hibernated, so no member can send its data`;
    throw new EnsembleError("conditionNotMet", message);
  }
  await requireOperator(target, deps);
  const object = await cluster.create(BACKUP, manifest);
  const { name } = object.metadata;
  output.remark(`Created ${BACKUP.kind} ${name}, for the store ${store}`);
  const outcome = await attempt(waiter.until(() => cluster.get(BACKUP, name), "Complete"));
  if (outcome instanceof EnsembleError) {
    const statusCommand = `kubectl get ensemblebackup/${name} -n ${cluster.namespace}`;
    throw new EnsembleError(
      outcome.code,
      `${outcome.message}\nThe backup continues: ${statusCommand}`,
    );
  }
  // The operator would start a refused backup whenever the reason is gone.
  if (outcome.phase === "Refused") await attempt(cluster.delete(BACKUP, object));
  if (outcome.phase !== "Complete") {
    throw new EnsembleError("refused", `The backup has failed: ${escapeLine(outcome.message)}`);
  }
  output.result({ ...outcome, store }, (result) => [
    `The backup ${result.name} in the store ${result.store} has ${describeRecoveryPoint(result)}`,
  ]);
}
