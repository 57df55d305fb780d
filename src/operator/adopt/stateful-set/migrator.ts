/**
 * Runs a migration with the user's permissions, one step per call. StatefulSet updates are
 * conditional on the resource version, and deletions on the uid.
 */
import { askServer } from "../../../admin/index.ts";
import { EnsembleError, assertDefined, type Clock } from "../../../base/index.ts";
import { CLAIM, KubeError, POD, SERVICE, STATEFUL_SET } from "../../../kube/index.ts";
import type { KubeObject, PatchStep, ResourceType } from "../../../kube/index.ts";
import { forwardPort, type Cluster } from "../../../kube/user/index.ts";
import { SUCCESSOR } from "../../desired/aliases.ts";
import { annotationsOf } from "../../objects/cluster-reader.ts";
import { ENSEMBLE } from "../../objects/resources.ts";
import { MIGRATION_RECORD, readMigration, type Migration } from "./migration-record.ts";
import { endWithoutRecord, nextStep, type Goal, type MigrationStep } from "./next-step.ts";
import {
  helperType,
  observeMigration,
  variablesOf,
  type ObservedMigration,
} from "./observe-migration.ts";
import { annotationPath, isReady, type Variable } from "./old-objects.ts";
import { manifestOf } from "./own-objects.ts";

export interface MigratorOptions {
  readonly goal: Goal;
  /** How long clients may cache a DNS record. */
  readonly dnsWaitMs: number;
  readonly clock: Clock;
}

/** After this many conflicts in a row, the cause is assumed not to be a concurrent update. */
const CONFLICTS_MAX = 20;

export class Migrator {
  readonly #cluster: Cluster;
  readonly #set: KubeObject;
  readonly #options: MigratorOptions;
  readonly #ports = new Map<string, Promise<number>>();
  #addresses = { text: "", sinceMs: 0 };
  #conflicts = 0;

  constructor(cluster: Cluster, set: KubeObject, options: MigratorOptions) {
    this.#cluster = cluster;
    this.#set = set;
    this.#options = options;
  }

  /** Writes the record, unless another command has just begun the same migration. */
  async begin(move: Migration): Promise<void> {
    for (;;) {
      const set = await this.#cluster.get(STATEFUL_SET, this.#set.metadata.name);
      if (readMigration(set)?.name === move.name) return;
      const { uid, generation } = this.#set.metadata;
      const isSame = set.metadata.uid === uid && set.metadata["generation"] === generation;
      if (!isSame || MIGRATION_RECORD in annotationsOf(set)) {
        throw new EnsembleError(
          "refused",
          `${set.metadata.name} has changed since the plan was made`,
        );
      }
      const work = this.#change(STATEFUL_SET, set, [
        annotate(set, MIGRATION_RECORD, JSON.stringify(move)),
      ]);
      if (await this.#isDone(work)) return;
    }
  }

  /** Takes the next step. The phase is the goal when that is reached. @throws EnsembleError */
  async advance(): Promise<{ readonly phase: string; readonly message: string }> {
    const { goal } = this.#options;
    const seen = await observeMigration(this.#cluster, this.#set, (...at) => this.#askMode(...at));
    const step =
      seen === null
        ? endWithoutRecord(goal)
        : nextStep(goal, { ...seen.state, isCalm: this.#isDnsSettled(seen) });
    if (step.kind === "refuse") throw new EnsembleError("refused", step.reason);
    if (seen === null || step.kind === "end") return { phase: goal, message: step.reason };
    await this.#isDone(this.#execute(step, seen));
    return { phase: step.kind === "wait" ? "Waiting" : seen.move.stage, message: step.reason };
  }

  /** Returns false if somebody else has changed the object first. */
  async #isDone(work: Promise<unknown>): Promise<boolean> {
    try {
      await work;
      this.#conflicts = 0;
      return true;
    } catch (error) {
      const cause = error instanceof EnsembleError ? error.cause : null;
      const codes = ["CONFLICT", "ALREADY_EXISTS", "NOT_FOUND"];
      this.#conflicts += 1;
      const isConflict = cause instanceof KubeError && codes.includes(cause.code);
      if (isConflict && this.#conflicts < CONFLICTS_MAX) return false;
      throw error;
    }
  }

  async #execute(step: MigrationStep, seen: ObservedMigration): Promise<unknown> {
    const cluster = this.#cluster;
    const { move, set, helpers } = seen;
    const ensemble = (): KubeObject => assertDefined(seen.ensemble, "The Ensemble was seen");
    const named = ({ kind }: ResourceType, name: string): KubeObject => {
      const found = seen.objects.find((one) => one.kind === kind && one.metadata.name === name);
      if (found !== undefined) return found;
      throw new EnsembleError("noNode", `${kind} '${name}' no longer exists`);
    };
    switch (step.kind) {
      case "createEnsemble":
        return cluster.create(ENSEMBLE, manifestOf(set, move));
      case "takeOver":
        return cluster.set(ENSEMBLE, ensemble(), "/spec/bootstrap/import/takeOver", true);
      case "deleteEnsemble": {
        const { resourceVersion } = ensemble().metadata;
        return cluster.delete(ENSEMBLE, ensemble(), { resourceVersion });
      }
      case "createHelpers":
        return Promise.all(helpers.missing.map((one) => cluster.create(helperType(one), one)));
      case "deleteHelpers":
        return Promise.all(helpers.present.map((one) => cluster.delete(helperType(one), one)));
      case "offer": {
        const service = named(SERVICE, step.name);
        return this.#change(SERVICE, service, [annotate(service, SUCCESSOR, move.name)]);
      }
      case "withdraw": {
        const path = annotationPath(SUCCESSOR);
        return this.#change(SERVICE, named(SERVICE, step.name), [{ op: "remove", path }]);
      }
      case "deletePod":
        return cluster.delete(POD, named(POD, step.name));
      case "deleteClaim":
        return cluster.delete(CLAIM, named(CLAIM, step.name));
      default: {
        const steps = changesOfSet(step, seen);
        return steps.length === 0 ? null : this.#change(STATEFUL_SET, set, steps);
      }
    }
  }

  #change(type: ResourceType, object: KubeObject, steps: readonly PatchStep[]): Promise<void> {
    const value = object.metadata.resourceVersion;
    const precondition = { op: "test", path: "/metadata/resourceVersion", value } as const;
    return this.#cluster.patch(type, object, [precondition, ...steps]);
  }

  async #askMode(pod: string, podPort: number): Promise<string | null> {
    const port = this.#ports.get(pod) ?? forwardPort(this.#cluster, pod, podPort);
    this.#ports.set(pod, port);
    const answer = await askServer({ host: "127.0.0.1", port: await port }, { timeoutMs: 5000 });
    return answer.ok ? answer.value.mode : null;
  }

  #isDnsSettled({ state: { pods, services, podNames }, objects }: ObservedMigration): boolean {
    const ready = objects.filter(isReady).map(({ metadata }) => metadata.uid);
    const text = JSON.stringify(podNames === "filled" ? services.taken : [pods.length, ready]);
    const nowMs = this.#options.clock.monotonicMs();
    if (text !== this.#addresses.text) this.#addresses = { text, sinceMs: nowMs };
    return nowMs - this.#addresses.sinceMs >= this.#options.dnsWaitMs;
  }
}

function changesOfSet(
  step: MigrationStep,
  { move, set, prepared }: ObservedMigration,
): PatchStep[] {
  const strategy = (value: object): PatchStep => ({
    op: "add",
    path: "/spec/updateStrategy",
    value,
  });
  const formerStrategy = move.variables.length > 0 ? [strategy(move.before.updateStrategy)] : [];
  const variables = (wanted: readonly Variable[]): PatchStep[] => {
    const { env, path } = variablesOf(set, move);
    // Preserve the order, so that the restored template gets its original revision.
    const kept = env.flatMap((one) => {
      if (move.variables.every(({ name }) => name !== one.name)) return one;
      return wanted.find(({ name }) => name === one.name) ?? [];
    });
    const value = [...kept, ...wanted.filter((one) => !kept.includes(one))];
    return [{ op: "add", path, value }, strategy({ type: "OnDelete" })];
  };
  switch (step.kind) {
    case "record": {
      const record = annotate(set, MIGRATION_RECORD, JSON.stringify({ ...move, ...step.change }));
      return [record, ...(step.change.stage === "Done" ? formerStrategy : [])];
    }
    case "prepare":
      return variables(assertDefined(prepared, "The login was created"));
    case "restore":
      return variables(move.before.variables);
    case "stop":
      return [{ op: "add", path: "/spec/replicas", value: 0 }];
    case "forget":
      return [{ op: "remove", path: annotationPath(MIGRATION_RECORD) }, ...formerStrategy];
    default:
      return [];
  }
}

function annotate(object: KubeObject, key: string, text: string): PatchStep {
  const value = { ...annotationsOf(object), [key]: text };
  return { op: "add", path: "/metadata/annotations", value };
}
