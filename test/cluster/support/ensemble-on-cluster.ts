/**
 * One Ensemble on the test cluster, from its user's point of view: creates it, changes it, waits
 * until the operator reports it ready, and lets clients connect to it.
 */
import type { ResourceType } from "../../../src/kube/index.ts";
import { eventually } from "./eventually.ts";
import { ENSEMBLE, openKubeClient } from "./kube-client.ts";
import { apply, get, kubectl, run } from "./kubectl.ts";

const POD: ResourceType = { group: "", version: "v1", kind: "Pod", plural: "pods" };

const CLAIM: ResourceType = {
  group: "",
  version: "v1",
  kind: "PersistentVolumeClaim",
  plural: "persistentvolumeclaims",
};

const CLIENT_PORT = 2181;

/** This machine, as pods see it. */
const TESTS_ADDRESS = "198.18.0.1";

/**
 * The default clients, and this machine. Through a Service, it may have the address of a node or of
 * the control plane. No pod has an address in this range.
 */
export const WITH_TESTS = {
  clients: [{ podSelector: {} }, { ipBlock: { cidr: "198.18.0.0/17" } }],
};

/** Number of members in the connection string, whether or not that many exist. */
const MEMBERS_MAX = 5;

/** The part of the object that the tests look at. */
interface Observed {
  readonly metadata: { readonly generation: number };
  readonly status?: {
    readonly phase?: string;
    readonly connectString?: string;
    readonly leader?: string;
    readonly readyReplicas?: number;
    readonly version?: string;
    readonly ensembleUid?: string;
    readonly recovery?: {
      readonly survivor: number;
      readonly lostEnsembleUid: string;
      readonly zxid: string;
      readonly others: readonly { readonly id: number; readonly zxid?: string }[];
    };
    readonly conditions?: readonly ConditionSeen[];
    readonly members?: readonly {
      readonly id: number;
      readonly role?: string;
      readonly reason?: string;
      readonly zxid?: string;
    }[];
  };
}

interface ConditionSeen {
  readonly type: string;
  readonly status: string;
  readonly reason: string;
  readonly message: string;
  readonly observedGeneration?: number;
}

/** The part of a pod that the tests look at. */
export interface PodSeen {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly deletionTimestamp?: string;
    readonly ownerReferences?: readonly { readonly uid: string }[];
  };
  readonly spec: {
    readonly nodeName?: string;
    readonly containers: readonly { readonly image: string }[];
  };
  readonly status: {
    readonly podIP?: string;
    readonly containerStatuses?: readonly { readonly restartCount: number }[];
    readonly conditions?: readonly { readonly type: string; readonly status: string }[];
  };
}

/** The part of a volume claim that the tests look at. */
export interface ClaimSeen {
  readonly metadata: { readonly name: string };
  readonly spec: {
    readonly volumeName?: string;
    readonly resources: { readonly requests: { readonly storage: string } };
  };
  readonly status: {
    readonly capacity?: { readonly storage: string };
    readonly allocatedResourceStatuses?: { readonly storage?: string };
  };
}

/** The part of a member's answer to `/commands/tls` that the tests look at. */
interface TlsSeen {
  readonly loaded: Record<string, { readonly trusted: readonly { fingerprint: string }[] }>;
  readonly connections: readonly { readonly tls: boolean }[];
}

/** One Ensemble on the test cluster. */
export class EnsembleOnCluster {
  readonly name: string;
  readonly namespace: string;
  readonly #firstOrdinal: number;
  readonly #client = openKubeClient();

  /** Makes no request yet. */
  constructor(namespace: string, name: string, firstOrdinal = 0) {
    this.name = name;
    this.namespace = namespace;
    this.#firstOrdinal = firstOrdinal;
  }

  /** Connection string with the members' names in the cluster's DNS. */
  get connectString(): string {
    const domain = `${this.name}-members.${this.namespace}.svc.cluster.local`;
    const ordinals = Array.from({ length: MEMBERS_MAX }, (_, n) => this.#firstOrdinal + n);
    return ordinals.map((n) => `${this.name}-${n}.${domain}:${CLIENT_PORT}`).join(",");
  }

  /** Applies the Ensemble with this spec, and admits this machine unless that names the clients. */
  want(spec: object & { readonly networkPolicy?: object }): Promise<void> {
    return this.wantExactly({ ...spec, networkPolicy: { ...WITH_TESTS, ...spec.networkPolicy } });
  }

  /** Applies the Ensemble with exactly this spec. */
  async wantExactly(spec: object): Promise<void> {
    const metadata = { name: this.name, namespace: this.namespace };
    await apply({ apiVersion: "ensemble.dev/v1", kind: "Ensemble", metadata, spec });
  }

  /** Waits until the last applied spec is in effect. @throws with the conditions if it is not. */
  async whenReady(): Promise<Observed> {
    let seen = await this.observe();
    const isReady = async (): Promise<boolean> => {
      seen = await this.observe();
      const ready = conditionOf(seen, "Ready");
      return ready?.status === "True" && ready.observedGeneration === seen.metadata.generation;
    };
    try {
      await eventually(`${this.name} is ready`, isReady);
    } catch (error) {
      throw new Error(await this.#explain(seen), { cause: error });
    }
    return seen;
  }

  /** Waits until a condition has this reason; returns the condition's message. */
  async whenReason(type: string, reason: string): Promise<string> {
    let seen = await this.observe();
    const hasReason = async (): Promise<boolean> => {
      seen = await this.observe();
      return conditionOf(seen, type)?.reason === reason;
    };
    try {
      await eventually(`${type} is ${reason}`, hasReason);
    } catch (error) {
      throw new Error(await this.#explain(seen), { cause: error });
    }
    return conditionOf(seen, type)?.message ?? "";
  }

  /** Returns the current object. */
  async observe(): Promise<Observed> {
    const object = await this.#client.get(ENSEMBLE, this);
    return object as unknown as Observed;
  }

  /** Returns the name of the leader's pod. */
  async leader(): Promise<string> {
    const { status } = await this.observe();
    if (status?.leader === undefined) throw new Error(`${this.name} has no leader`);
    return status.leader;
  }

  /** Returns the members' pods, sorted by name. */
  pods(): Promise<readonly PodSeen[]> {
    return this.#list<PodSeen>(POD);
  }

  /**
   * Deletes pods, and waits until they are gone. Their StatefulSet creates others with the same
   * names, and `kubectl delete` can mistake those for the old ones and wait forever
   * (https://github.com/kubernetes/kubernetes/issues/135562).
   */
  async deletePods(names: readonly string[], flags = ""): Promise<void> {
    const old = (await this.pods()).filter(({ metadata }) => names.includes(metadata.name));
    const uids = new Set(old.map(({ metadata }) => metadata.uid));
    // The operator deletes a pod that has lost its volume, maybe before this line does.
    const line = `delete pod ${names.join(" ")} -n ${this.namespace} --ignore-not-found`;
    await kubectl(`${line} --wait=false${flags}`);
    const areGone = async (): Promise<boolean> =>
      (await this.pods()).every(({ metadata }) => !uids.has(metadata.uid));
    await eventually(`${names.join(", ")} are gone`, areGone);
  }

  /** Adds a NetworkPolicy that lets the tests' own process reach the members' admin ports. */
  async admitTests(): Promise<void> {
    const matchLabels = {
      "app.kubernetes.io/instance": this.name,
      "app.kubernetes.io/name": "ensemble",
    };
    const rule = { from: [{ ipBlock: { cidr: `${TESTS_ADDRESS}/32` } }], ports: [{ port: 8080 }] };
    await apply({
      apiVersion: "networking.k8s.io/v1",
      kind: "NetworkPolicy",
      metadata: { name: `${this.name}-tests`, namespace: this.namespace },
      spec: { podSelector: { matchLabels }, ingress: [rule] },
    });
  }

  /** Asks each member about its TLS. Needs `admitTests`. */
  async tls(): Promise<TlsSeen[]> {
    const ask = async ({ status }: PodSeen): Promise<TlsSeen> => {
      const headers = { connection: "close" };
      const answer = await fetch(`http://${status.podIP}:8080/commands/tls`, { headers });
      return (await answer.json()) as TlsSeen;
    };
    return Promise.all((await this.pods()).map(ask));
  }

  /** Returns the members' volume claims, sorted by name. */
  claims(): Promise<readonly ClaimSeen[]> {
    return this.#list<ClaimSeen>(CLAIM);
  }

  /** Returns the messages of the Ensemble's Events with this reason. */
  async events(reason: string): Promise<string[]> {
    const fields = `involvedObject.kind=Ensemble,involvedObject.name=${this.name},reason=${reason}`;
    const { items } = await get<{ items: readonly { readonly message: string }[] }>(
      `events -n ${this.namespace} --field-selector=${fields}`,
    );
    return items.map(({ message }) => message);
  }

  async #list<T extends { readonly metadata: { readonly name: string } }>(
    type: ResourceType,
  ): Promise<T[]> {
    const labelSelector = `app.kubernetes.io/instance=${this.name},app.kubernetes.io/name=ensemble`;
    const { objects } = await this.#client.list(type, { namespace: this.namespace, labelSelector });
    return (objects as unknown as T[]).toSorted((a, b) =>
      a.metadata.name < b.metadata.name ? -1 : 1,
    );
  }

  /** Returns everything that a person would look at to find the problem. */
  async #explain(seen: Observed): Promise<string> {
    const namespace = ["-n", this.namespace];
    const said = await Promise.all([
      run("kubectl", ["get", "ens,pods,pvc", "-o", "wide", ...namespace]),
      run("kubectl", ["get", "events", "--sort-by=.lastTimestamp", ...namespace]),
      run("kubectl", ["logs", "--prefix", "--tail=15", "-l", OPERATOR, "-n", OPERATOR_NAMESPACE]),
    ]);
    const conditions = (seen.status?.conditions ?? []).map(
      ({ type, status, reason, message }) => `${type}=${status} ${reason}: ${message}`,
    );
    return [...conditions, ...said.map(({ stdout, stderr }) => stdout + stderr)].join("\n");
  }
}

/** The namespace that `manifests/install.yaml` creates. */
export const OPERATOR_NAMESPACE = "ensemble-system";

/** The label of the operator's pods. */
export const OPERATOR = "app.kubernetes.io/name=ensemble-operator";

/** Installs the operator with the manifest that users apply, and waits until it is running. */
export async function installOperator(): Promise<void> {
  await kubectl("apply --server-side -f manifests/install.yaml");
  await kubectl(`rollout status deployment -n ${OPERATOR_NAMESPACE} --timeout=180s`);
}

/**
 * Removes the operator and the definition. Otherwise the operator would reconcile the Ensembles of
 * tests that need none, and Helm does not take over a definition that it did not install.
 */
export async function removeOperator(): Promise<void> {
  const line = "delete -f manifests/install.yaml --ignore-not-found --wait=true --timeout=110s";
  // The definition cannot be deleted while the API server still knows the policy that protects it.
  const isGone = async (): Promise<boolean> => (await run("kubectl", line.split(" "))).code === 0;
  await eventually("the operator and the definition are gone", isGone);
}

/** Deletes definitions that another test has left, because Helm takes over only its own. */
export async function removeDefinitions(): Promise<void> {
  await kubectl("delete -f crds --ignore-not-found --wait=true --timeout=60s");
}

function conditionOf(seen: Observed, type: string): ConditionSeen | undefined {
  return seen.status?.conditions?.find((condition) => condition.type === type);
}
