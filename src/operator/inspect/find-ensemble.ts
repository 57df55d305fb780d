/**
 * Finds the Ensemble that a command is about. If its object cannot be read, its pods still tell its
 * name, and commands that only need the pods can work.
 */
import { wrongValue, EnsembleError } from "../../base/index.ts";
import { POD, type KubeObject, type ClusterFlags } from "../../kube/index.ts";
import { Cluster, attempt } from "../../kube/user/index.ts";
import type { Environment } from "../../system/index.ts";
import type { Ensemble } from "../api/ensemble.ts";
import { defaultSpec, withValidPlacement } from "../api/parse-ensemble.ts";
import { labelsOf } from "../objects/cluster-reader.ts";
import { ENSEMBLE } from "../objects/resources.ts";

/** An ensemble and its cluster connection. */
export interface ClusterEnsemble {
  readonly cluster: Cluster;
  readonly name: string;
  /** Has the default spec and no status if the object cannot be read. */
  readonly ensemble: Ensemble;
  /** The object, or the reason why it cannot be read. */
  readonly object: KubeObject | EnsembleError;
}

/** @param given - the name; it may be left out if the namespace has one ensemble. */
export async function findEnsemble(
  given: string | undefined,
  flags: ClusterFlags,
  env: Environment,
): Promise<ClusterEnsemble> {
  const name = given?.replace(/^ens(?:embles?)?(?:\.ensemble\.dev)?\//u, "");
  if (name !== undefined && !/^[a-z][a-z0-9-]*$/u.test(name)) {
    throw wrongValue("The Ensemble name", name, "lower-case letters, digits and '-'");
  }
  const cluster = Cluster.open(flags, env);
  return readTarget(cluster, name ?? (await findOnlyName(cluster)));
}

/** Reads the current state of an ensemble's object. */
export async function readTarget(cluster: Cluster, name: string): Promise<ClusterEnsemble> {
  const object = await attempt(cluster.get(ENSEMBLE, name));
  if (object instanceof EnsembleError) {
    if (object.code === "notServing") throw object;
    if (!(await namesOfPods(cluster)).includes(name)) throw await withOthers(object, cluster);
  }
  return targetOf(cluster, name, object);
}

export function targetOf(
  cluster: Cluster,
  name: string,
  object: ClusterEnsemble["object"],
): ClusterEnsemble {
  // The API server has checked the object. It may have fields of a later version.
  const { spec, status = null } = (
    object instanceof EnsembleError ? {} : object
  ) as Partial<Ensemble>;
  const ensemble: Ensemble = {
    apiVersion: "ensemble.dev/v1",
    kind: "Ensemble",
    metadata: { name, namespace: cluster.namespace },
    spec: withValidPlacement({ ...defaultSpec(), ...spec }),
    status,
  };
  return { cluster, name, ensemble, object };
}

/** Stops a command that cannot work with the pods alone. */
export function requireObject({ object }: ClusterEnsemble): void {
  if (object instanceof EnsembleError) throw object;
}

async function findOnlyName(cluster: Cluster): Promise<string> {
  const listed = await attempt(cluster.list(ENSEMBLE));
  if (listed instanceof EnsembleError && listed.code === "notServing") throw listed;
  const objects = listed instanceof EnsembleError ? [] : listed;
  const names = objects.length > 0 ? objects.map(nameOf) : await namesOfPods(cluster);
  const [only] = names;
  const place = `The namespace ${cluster.namespace}`;
  if (names.length > 1) {
    throw new EnsembleError(
      "usage",
      `${place} has several Ensembles. Specify one: ${names.join(", ")}`,
    );
  }
  if (only !== undefined) return only;
  if (listed instanceof EnsembleError) throw listed;
  const fix = "'kubectl get ensembles -A' lists all; choose the namespace with -n";
  throw new EnsembleError("noNode", `${place} has no Ensemble. ${fix}`);
}

async function namesOfPods(cluster: Cluster): Promise<string[]> {
  const pods = await attempt(cluster.list(POD, { "app.kubernetes.io/name": "ensemble" }));
  if (pods instanceof EnsembleError) return [];
  const names = pods.map(({ metadata }) => labelsOf(metadata)["app.kubernetes.io/instance"]);
  return [...new Set(names.filter((name) => typeof name === "string"))];
}

/** Adds the names that exist to the message about a wrong one. */
async function withOthers(error: EnsembleError, cluster: Cluster): Promise<EnsembleError> {
  const listed = error.code === "noNode" ? await attempt(cluster.list(ENSEMBLE)) : [];
  if (listed instanceof EnsembleError || listed.length === 0) return error;
  return new EnsembleError("noNode", `${error.message}. Found: ${listed.map(nameOf).join(", ")}`);
}

function nameOf({ metadata }: KubeObject): string {
  return metadata.name;
}
