/**
 * Decides the next step of a migration. It is a stateless function, so a command may exit
 * between any two steps, and another one continues. It guarantees:
 *
 * 1. An old pod is restarted only while all others serve, and after the record has named it.
 * 2. The members get the votes only after the record says `TakingOver`. Nothing is undone then.
 * 3. The old servers are stopped only when the members serve alone, and have had the names for as
 *    long as clients cache DNS records.
 */
import { isLeaderOrStandalone } from "./find-risks.ts";
import type { Migration } from "./migration-record.ts";
import type { EnsembleState } from "./own-objects.ts";

export type Goal = "Joined" | "Complete" | "Cancelled";

export interface OldPod {
  readonly name: string;
  readonly uid: string;
  /** Null unless it is ready and serves. */
  readonly mode: string | null;
  /** Whether it has the template of the StatefulSet. */
  readonly isCurrent: boolean;
  readonly isEnding: boolean;
}

export interface MigrationState {
  readonly move: Migration;
  readonly set: {
    readonly replicas: number;
    /** Whether Kubernetes has seen its last change. */
    readonly isSettled: boolean;
    readonly variables: "original" | "prepared" | "other";
    /** Whether the update strategy is OnDelete. */
    readonly isOnDelete: boolean;
  };
  readonly pods: readonly OldPod[];
  readonly ensemble: EnsembleState | null;
  /** Objects of `buildHelpers`, as kind and name. */
  readonly helpers: { readonly present: readonly string[]; readonly missing: readonly string[] };
  /** Services that name the Ensemble as their successor, and those that it owns. */
  readonly services: { readonly offered: readonly string[]; readonly taken: readonly string[] };
  /** The EndpointSlice for the pods' names. */
  readonly podNames: "missing" | "empty" | "filled";
  /** The members' claims. A marked one has had the only copy of the data. */
  readonly claims: readonly { readonly name: string; readonly isMarked: boolean }[];
  /** Whether no address has changed for the DNS cache time. */
  readonly isCalm: boolean;
}

export type MigrationAction =
  | { readonly kind: "record"; readonly change: Partial<Migration> }
  | { readonly kind: "offer" | "withdraw" | "deletePod" | "deleteClaim"; readonly name: string }
  | { readonly kind: "createEnsemble" | "deleteEnsemble" | "createHelpers" | "deleteHelpers" }
  | { readonly kind: "prepare" | "restore" | "takeOver" | "stop" | "forget" }
  | { readonly kind: "wait" | "refuse" | "end" };

export type MigrationStep = MigrationAction & { readonly reason: string };

/** Returns the final step of a command that finds no migration record. */
export function endWithoutRecord(goal: Goal): MigrationStep {
  if (goal === "Cancelled") return { kind: "end", reason: "The old servers are rolled back" };
  return { kind: "refuse", reason: "Another command cancelled the migration" };
}

export function nextStep(goal: Goal, state: MigrationState): MigrationStep {
  const { move, ensemble } = state;
  if (move.stage === "TakingOver" || move.stage === "Done") {
    if (goal === "Complete") return complete(state);
    return {
      kind: "refuse",
      reason: "The migration is past the point of no return: finish it with --apply alone",
    };
  }
  if (ensemble?.takesOver === true)
    return record("TakingOver", `${move.name} was told to take over`);
  if (goal === "Cancelled") return cancel(state);
  if (move.stage === "Cancelling") {
    return { kind: "refuse", reason: "A rollback is in progress: finish it with --cancel" };
  }
  const step = join(state);
  if (step !== null) return step;
  if (goal === "Joined") return { kind: "end", reason: `${move.name} is in sync, but not voting` };
  return record("TakingOver", "All members are in sync");
}

function join(state: MigrationState): MigrationStep | null {
  const { move, ensemble, set, helpers } = state;
  if (ensemble === null) {
    if (state.claims.length === 0)
      return { kind: "createEnsemble", reason: `Creating ${move.name}` };
    return { kind: "refuse", reason: `${move.name} was deleted: run --cancel, then start again` };
  }
  if (ensemble.isDeleted) return wait(`${move.name} is being deleted`);
  if (set.replicas !== move.replicas) {
    return {
      kind: "refuse",
      reason: `Expected ${move.replicas} old servers, found ${set.replicas}`,
    };
  }
  if (helpers.missing.length > 0) {
    return { kind: "createHelpers", reason: `Creating ${helpers.missing.join(", ")}` };
  }
  if (ensemble.reason === null)
    return wait(`No operator has reconciled ${move.name}. ${ensemble.message}`);
  const offering = offer(state, ensemble);
  if (offering !== null) return offering;
  if (move.variables.length > 0 && (set.variables !== "prepared" || !set.isOnDelete)) {
    if (ensemble.reason === "ServersUnreachable") return wait(ensemble.message);
    return { kind: "prepare", reason: "Updating the old pod template" };
  }
  const step = restart(state) ?? awaitServers(state);
  if (step !== null) return step;
  if (ensemble.reason !== "Joined") return wait(ensemble.message);
  if (state.podNames !== "missing") return null;
  return wait(`The operator has yet to create EndpointSlice ${move.name}. ${ensemble.message}`);
}

function complete(state: MigrationState): MigrationStep {
  const { move, ensemble, set, pods, helpers, services } = state;
  if (move.stage === "Done") {
    return {
      kind: "end",
      reason: `${move.name} serves under the old names. Uninstall the old release`,
    };
  }
  if (ensemble === null || ensemble.isDeleted) {
    return {
      kind: "refuse",
      reason: `${move.name} was deleted. Its volumes may have the newest data`,
    };
  }
  const offering = offer(state, ensemble);
  if (offering !== null) return offering;
  if (!ensemble.takesOver) return { kind: "takeOver", reason: "Promoting the members to voters" };
  if (set.replicas > 0) {
    if (!ensemble.hasTakenOver || !ensemble.isReady) return wait(ensemble.message);
    if (
      state.podNames !== "filled" ||
      ensemble.aliases.some((one) => !services.taken.includes(one))
    ) {
      return wait(`The operator has yet to take over the Services. ${ensemble.message}`);
    }
    return state.isCalm ? { kind: "stop", reason: "Stopping the old servers" } : DNS_WAIT;
  }
  if (!set.isSettled) return SETTLING;
  // Kubernetes would wait for pods that are not ready, and these servers have left.
  const pod = pods.find(({ isEnding }) => !isEnding);
  if (pod !== undefined)
    return { kind: "deletePod", name: pod.name, reason: `Stopping ${pod.name}` };
  if (pods.length > 0) return wait("The old pods are terminating");
  if (helpers.present.length > 0) {
    return { kind: "deleteHelpers", reason: `Deleting ${helpers.present.join(", ")}` };
  }
  return set.variables === "original" ? record("Done", "The old servers have stopped") : RESTORING;
}

function cancel(state: MigrationState): MigrationStep {
  const { move, ensemble, claims, services, set } = state;
  const marked = claims.find(({ isMarked }) => isMarked);
  if (marked !== undefined) {
    return {
      kind: "refuse",
      reason: `The members have taken over, and ${marked.name} has their data`,
    };
  }
  if (move.stage !== "Cancelling") return record("Cancelling", "Rolling back the migration");
  if (ensemble?.isDeleted === true) return wait(`${move.name} is being deleted`);
  if (ensemble !== null) return { kind: "deleteEnsemble", reason: `Deleting ${move.name}` };
  const [name] = services.offered;
  if (name !== undefined)
    return { kind: "withdraw", name, reason: `Removing the annotation of ${name}` };
  const [claim] = claims;
  if (claim !== undefined) {
    return { kind: "deleteClaim", name: claim.name, reason: `Deleting the claim ${claim.name}` };
  }
  if (set.variables !== "original") return RESTORING;
  return restart(state) ?? { kind: "forget", reason: "Removing the migration record" };
}

function offer({ services }: MigrationState, { aliases }: EnsembleState): MigrationStep | null {
  const name = aliases.find((one) => ![...services.offered, ...services.taken].includes(one));
  return name === undefined
    ? null
    : { kind: "offer", name, reason: `Annotating the Service ${name}` };
}

/** Does the rolling restart; null once all pods are current and serving, or none is needed. */
function restart(state: MigrationState): MigrationStep | null {
  const { move, set, pods } = state;
  if (move.variables.length === 0 || !set.isOnDelete) return null;
  if (!set.isSettled) return SETTLING;
  const rank = ({ mode }: OldPod): number =>
    (mode === null ? 0 : 1) + Number(isLeaderOrStandalone(mode));
  const outdated = pods.filter(({ isCurrent }) => !isCurrent).sort((a, b) => rank(a) - rank(b));
  // Another command may be about to delete the pod that the record names.
  const chosen = pods.find(({ uid }) => uid === move.restarting);
  const pod = chosen ?? outdated[0];
  if (pod === undefined) return awaitServers(state);
  if (pod.isEnding) return wait(`${pod.name} is terminating`);
  const waiting = awaitServers(state, pod);
  if (waiting !== null) return waiting;
  if (pod === chosen)
    return { kind: "deletePod", name: pod.name, reason: `Restarting ${pod.name}` };
  if (move.restarting !== undefined && pod.mode !== null && !state.isCalm) return DNS_WAIT;
  return { kind: "record", change: { restarting: pod.uid }, reason: `${pod.name} is next` };
}

/** Waits until all old servers but `except` serve, as one ensemble. */
function awaitServers({ move, pods }: MigrationState, except?: OldPod): MigrationStep | null {
  if (pods.length !== move.replicas) return wait(`Expected ${move.replicas} old pods`);
  const silent = pods.find((pod) => pod !== except && pod.mode === null);
  if (silent !== undefined) return wait(`${silent.name} is not serving yet`);
  const leaders = pods.filter(({ mode }) => isLeaderOrStandalone(mode)).length;
  return leaders === 1 || pods.length === 1 ? null : wait("The old servers have no single leader");
}

const DNS_WAIT = wait("Client DNS caches have yet to expire (--dns-wait)");
const SETTLING = wait("Kubernetes has yet to observe the StatefulSet update");
const RESTORING: MigrationStep = { kind: "restore", reason: "Restoring the old pod template" };

function record(stage: Migration["stage"], reason: string): MigrationStep {
  return { kind: "record", change: { stage }, reason };
}

function wait(reason: string): MigrationStep {
  return { kind: "wait", reason: reason.trim() };
}
