/**
 * `kubectl ensemble restore`: restores an ensemble in place. The `EnsembleRestore` is created
 * unconfirmed, so that the archive is read first and the user sees what would be restored. If the
 * command exits before confirmation, it deletes the object.
 */
import { is } from "valibot";
import { wrongValue, EnsembleError } from "../../base/index.ts";
import type { KubeObject } from "../../kube/index.ts";
import { attempt } from "../../kube/user/index.ts";
import { BACKUP, RECOVERY_TARGET_FIELDS, RESTORE } from "../../operator/index.ts";
import {
  buildManifest,
  requireOperator,
  findEnsemble,
  requireObject,
} from "../../operator/inspect/index.ts";
import type { Outcome, ClusterEnsemble } from "../../operator/inspect/index.ts";
import { escapeLine } from "../../system/index.ts";
import { byName, confirm, consentOf, requireConsentSource } from "../shared/confirm.ts";
import { readTime } from "../shared/option-values.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output } from "../shared/output/output.ts";
import {
  PhaseWaiter,
  readStoreName,
  describeRecoveryPoint,
  formatManifest,
} from "./phase-waiter.ts";
import type { BackupFlags } from "./phase-waiter.ts";

export interface RestoreFlags extends BackupFlags {
  readonly backup?: string;
  readonly time?: string;
  readonly zxid?: string;
  readonly before?: string;
  readonly archive?: string;
  readonly identitySecret?: string;
  readonly yes?: true;
  /** Without an explicit `--timeout`, only the operator limits the reading of the archive. */
  readonly hasTimeout?: true;
}

const RISK = "A restore replaces all data";

export async function runRestore(
  given: string | undefined,
  flags: RestoreFlags,
  deps: CommandDeps,
): Promise<void> {
  const time = flags.time === undefined ? undefined : timeForSpec(flags.time, deps.clock.wallMs());
  checkZxids(flags);
  const output = new Output(flags, deps);
  const waiter = new PhaseWaiter(flags, deps, output, flags.hasTimeout ? [] : ["Preparing"]);
  const consent = consentOf(flags, deps, waiter.stop);
  if (flags.dryRun !== true) requireConsentSource(consent, RISK);
  const target = await findEnsemble(given, flags, deps.env);
  requireObject(target);
  const { cluster, ensemble } = target;
  const recoveryTarget = await chooseRecoveryTarget(target, {
    ...flags,
    ...(time !== undefined && { time }),
  });
  const naming = { name: flags.name, wallMs: deps.clock.wallMs() };
  if (flags.dryRun === true) {
    const ensembleUid = flags.yes === true ? ensemble.status?.ensembleUid : undefined;
    const manifest = buildManifest(RESTORE, target, naming, { ...recoveryTarget, ensembleUid });
    output.result(manifest, formatManifest);
    return;
  }
  const ensembleUid = requireRestorable(target);
  await requireOperator(target, deps);
  const object = await cluster.create(
    RESTORE,
    buildManifest(RESTORE, target, naming, recoveryTarget),
  );
  const { name } = object.metadata;
  const read = (): Promise<KubeObject> => cluster.get(RESTORE, name);
  output.remark(`Created ${RESTORE.kind} ${name}`);
  try {
    const offer = requireSuccess(await waiter.until(read, "AwaitsConsent"));
    output.remark(`The archive has ${describeRecoveryPoint(offer)}.`);
    output.remark(`This replaces ALL data of ${target.name}, and ends all sessions.`);
    await confirm(consent, byName(RISK, "Ensemble", target.name));
    if (waiter.stop.aborted) throw new EnsembleError("refused", "Stopped");
    await cluster.set(RESTORE, object, "/spec/ensembleUid", ensembleUid);
  } catch (error) {
    if (!(error instanceof EnsembleError)) throw error;
    const failure = await attempt(cluster.delete(RESTORE, object));
    const rest =
      failure instanceof EnsembleError ? `Delete ${RESTORE.kind} ${name} yourself` : null;
    throw new EnsembleError(error.code, `${error.message}\n${rest ?? "Nothing was changed"}`);
  }
  const outcome = await attempt(waiter.until(read, "Complete"));
  if (outcome instanceof EnsembleError || outcome.phase === "Refused") {
    const statusCommand = `kubectl get ensemblerestore/${name} -n ${cluster.namespace}`;
    const lead = outcome instanceof EnsembleError ? "The operator continues the restore" : "See";
    const next = `${lead}: ${statusCommand}`;
    const message = `${escapeLine(outcome.message)}\n${next}`;
    throw new EnsembleError(outcome instanceof EnsembleError ? outcome.code : "refused", message);
  }
  const done = { ...requireSuccess(outcome), ensemble: target.name, formerArchive: ensembleUid };
  const sequel =
    ensemble.spec.replicas === 1
      ? "Expect a short outage while its only voter restarts"
      : "The other members are joining";
  output.result(done, (result) => [
    `${result.ensemble} serves ${describeRecoveryPoint(result)}. ${sequel}.`,
    `The archive of the data before the restore is ${result.formerArchive}.`,
  ]);
}

/** Kubernetes takes only RFC 3339, and a duration must not move while the restore waits. */
function timeForSpec(text: string, nowMs: number): string {
  const timeMs = readTime("--time", text, nowMs);
  return is(RECOVERY_TARGET_FIELDS.time, text) ? text : new Date(timeMs).toISOString();
}

function checkZxids(flags: RestoreFlags): void {
  for (const field of ["zxid", "before"] as const) {
    const text = flags[field];
    if (text === undefined || is(RECOVERY_TARGET_FIELDS[field], text)) continue;
    throw wrongValue(`--${field}`, text, "a zxid such as 0x1200000034");
  }
}

/** Returns the fields of the spec that say what to restore. */
async function chooseRecoveryTarget(target: ClusterEnsemble, flags: RestoreFlags): Promise<object> {
  const { backup, archive, time, zxid, before, identitySecret: identitySecretName } = flags;
  if (backup !== undefined) {
    await target.cluster.get(BACKUP, backup);
    return { backup, identitySecretName };
  }
  const store = await readStoreName(target, flags.store);
  return { store, archive, time, zxid, before, identitySecretName };
}

/** Returns the identity of the ensemble, if the operator would start the restore at once. */
function requireRestorable({ name, cluster, ensemble: { spec, status } }: ClusterEnsemble): string {
  const field = (["paused", "hibernated"] as const).find((one) => spec[one]);
  if (field !== undefined) {
    const message = `${name} is ${field}: set spec.${field} to false first`;
    throw new EnsembleError("conditionNotMet", message);
  }
  if (status?.ensembleUid !== undefined && status.phase !== "Importing") return status.ensembleUid;
  const edit = `kubectl edit ensemblerestore/${name}-bootstrap -n ${cluster.namespace}`;
  const fix =
    spec.bootstrap.restore === undefined
      ? "to begin with a backup, create it with spec.bootstrap.restore"
      : `to choose an archive, set spec.archive and spec.supersedes with ${edit}`;
  throw new EnsembleError("conditionNotMet", `${name} has no data of its own yet: ${fix}`);
}

function requireSuccess(outcome: Outcome): Outcome {
  if (outcome.phase !== "Failed" && outcome.phase !== "Refused") return outcome;
  throw new EnsembleError("refused", `The restore has failed: ${escapeLine(outcome.message)}`);
}
