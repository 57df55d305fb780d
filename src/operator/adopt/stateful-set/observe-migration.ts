/** Reads the migration state. The record is read first, so all else is at least as new as it. */
import { isDeepStrictEqual } from "node:util";
import { EnsembleError } from "../../../base/index.ts";
import {
  CLAIM,
  ENDPOINT_SLICE,
  NETWORK_POLICY,
  POD,
  SECRET,
  SERVICE,
  STATEFUL_SET,
} from "../../../kube/index.ts";
import type { KubeObject, Manifest, ResourceType } from "../../../kube/index.ts";
import type { Cluster } from "../../../kube/user/index.ts";
import { successorOf } from "../../desired/aliases.ts";
import { annotationsOf, labelsOf, ownersOf } from "../../objects/cluster-reader.ts";
import { ENSEMBLE, ENSEMBLE_UID } from "../../objects/resources.ts";
import { readMigration, type Migration } from "./migration-record.ts";
import type { MigrationState } from "./next-step.ts";
import { isReady, podsOf, revisionOf, setSpec, type Variable } from "./old-objects.ts";
import {
  ADOPTS,
  buildHelpers,
  isClaimOf,
  loginName,
  readEnsembleState,
  withLogin,
} from "./own-objects.ts";
import { find } from "./survey.ts";

export interface ObservedMigration {
  readonly state: Omit<MigrationState, "isCalm">;
  readonly move: Migration;
  readonly set: KubeObject;
  readonly ensemble: KubeObject | null;
  /** The pods, Services and claims that the state names. */
  readonly objects: readonly KubeObject[];
  readonly helpers: { readonly present: KubeObject[]; readonly missing: Manifest[] };
  /** The variables that the old servers need; null without the login. */
  readonly prepared: readonly Variable[] | null;
}

export function helperType({ kind }: Manifest): ResourceType {
  return kind === SECRET.kind ? SECRET : NETWORK_POLICY;
}

/**
 * Returns null if the StatefulSet has no record.
 *
 * @param askMode - returns the mode that a pod's server reports; null if it does not serve.
 */
export async function observeMigration(
  cluster: Cluster,
  { metadata }: KubeObject,
  askMode: (pod: string, port: number) => Promise<string | null>,
): Promise<ObservedMigration | null> {
  const set = await cluster.get(STATEFUL_SET, metadata.name);
  const move = set.metadata.uid === metadata.uid ? readMigration(set) : null;
  if (move === null) return null;
  const ensemble = await find(cluster, ENSEMBLE, move.name);
  if (ensemble !== null && annotationsOf(ensemble)[ADOPTS] !== metadata.uid) {
    throw new EnsembleError("refused", `The Ensemble ${move.name} is not part of this migration`);
  }
  const [allPods, services, allClaims, slice, helpers] = await Promise.all([
    cluster.list(POD, (set["spec"] as { selector: { matchLabels?: object } }).selector.matchLabels),
    cluster.list(SERVICE),
    cluster.list(CLAIM),
    find(cluster, ENDPOINT_SLICE, move.name),
    findHelpers(cluster, ensemble, move),
  ]);
  const pods = podsOf(set, allPods);
  const claims = allClaims.filter((claim) => isClaimOf(move.name, claim));
  const login = helpers.present.find((one) => one.metadata.name === loginName(move));
  const prepared = login === undefined ? null : withLogin(move.variables, login);
  const { replicas, updateStrategy } = setSpec(set);
  const revision = revisionOf(set);
  const states = pods.map(async (pod) => {
    const { name, uid, deletionTimestamp } = pod.metadata;
    const mode = isReady(pod) ? await askMode(name, move.clientPort) : null;
    const isCurrent = labelsOf(pod.metadata)["controller-revision-hash"] === revision;
    return { name, uid, mode, isCurrent, isEnding: deletionTimestamp !== undefined };
  });
  const isTaken = (one: KubeObject) =>
    ownersOf(one).some(({ uid }) => uid === ensemble?.metadata.uid);
  const filled =
    ((slice?.["endpoints"] ?? []) as readonly object[]).length > 0 ? "filled" : "empty";
  const state: ObservedMigration["state"] = {
    move,
    set: {
      replicas,
      isSettled: revision !== null,
      variables: compareVariables(set, move, prepared),
      isOnDelete: updateStrategy.type === "OnDelete",
    },
    pods: await Promise.all(states),
    ensemble: ensemble && readEnsembleState(ensemble),
    helpers: { present: helpers.present.map(describe), missing: helpers.missing.map(describe) },
    services: {
      offered: services.filter((one) => successorOf(one) === move.name).map(nameOf),
      taken: services.filter(isTaken).map(nameOf),
    },
    podNames: slice === null ? "missing" : filled,
    claims: claims.map((one) => ({
      name: nameOf(one),
      isMarked: ENSEMBLE_UID in annotationsOf(one),
    })),
  };
  const objects = [...pods, ...services, ...claims];
  return { state, move, set, ensemble, objects, helpers, prepared };
}

async function findHelpers(cluster: Cluster, ensemble: KubeObject | null, move: Migration) {
  const wanted = ensemble === null ? [] : buildHelpers(ensemble, move);
  const found = await Promise.all(wanted.map((one) => find(cluster, helperType(one), nameOf(one))));
  const present = found.filter((one) => one !== null);
  const foreign = present.find((one) => !ownersOf(one).some(({ name }) => name === move.name));
  if (foreign !== undefined) {
    throw new EnsembleError("refused", `${describe(foreign)} is not part of this migration`);
  }
  return { present, missing: wanted.filter((_, index) => found[index] === null) };
}

/** Returns the variables of the servers' container, and the JSON pointer to them. */
export function variablesOf(set: KubeObject, { container }: Migration) {
  const { containers } = setSpec(set).template.spec;
  const index = containers.findIndex(({ name }) => name === container);
  return { env: containers[index]?.env ?? [], path: `/spec/template/spec/containers/${index}/env` };
}

function compareVariables(set: KubeObject, move: Migration, prepared: readonly Variable[] | null) {
  const sorted = (list: readonly Variable[]) => list.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const present = variablesOf(set, move).env.filter(({ name }) =>
    move.variables.some((one) => one.name === name),
  );
  const are = (list: readonly Variable[]): boolean =>
    isDeepStrictEqual(sorted(present), sorted(list));
  if (are(move.before.variables)) return "original";
  return prepared !== null && are(prepared) ? "prepared" : "other";
}

function nameOf({ metadata }: Manifest): string {
  return metadata.name;
}

function describe({ kind, metadata }: Manifest): string {
  return `${kind} ${metadata.name}`;
}
