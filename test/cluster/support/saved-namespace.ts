/**
 * Saves a namespace and restores it as Velero does: with copies of the volumes, and without owners,
 * uids and status. The volumes of the test cluster are folders of this machine.
 */
import { randomUUID } from "node:crypto";
import { apply, get, kubectl, must } from "./kubectl.ts";

const KINDS =
  "secrets,configmaps,serviceaccounts,services,deployments,statefulsets,poddisruptionbudgets," +
  "ensemblebackupstores,ensemblebackupschedules,ensemblerestores";

const GIVEN = ["default", "kube-root-ca.crt"];

interface Saved {
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly labels?: Record<string, string>;
    readonly annotations?: Record<string, string>;
  };
  readonly spec?: { readonly clusterIP?: string; readonly volumeName?: string };
}

interface Volume {
  readonly local: { readonly path: string };
}

export class SavedNamespace {
  readonly #objects: readonly Saved[];
  readonly #ensembles: readonly Saved[];
  readonly #claims: readonly (readonly [Saved, Volume])[];

  private constructor(objects: Saved[], ensembles: Saved[], claims: (readonly [Saved, Volume])[]) {
    this.#objects = objects.filter(({ metadata }) => !GIVEN.includes(metadata.name));
    this.#ensembles = ensembles;
    this.#claims = claims;
  }

  /** Copies the members' volumes one after the other. Others stay shared, as a bucket would. */
  static async save(namespace: string): Promise<SavedNamespace> {
    const list = async (kinds: string): Promise<Saved[]> =>
      (await get<{ items: Saved[] }>(`${kinds} -n ${namespace}`)).items;
    const claims: (readonly [Saved, Volume])[] = [];
    for (const claim of await list("pvc")) {
      const { spec } = await get<{ spec: Volume }>(`pv ${claim.spec?.volumeName ?? ""}`);
      claims.push([claim, await copied(claim, spec)]);
    }
    return new SavedNamespace(await list(KINDS), await list("ensembles"), claims);
  }

  /** Restores everything but the Ensembles. */
  async loadChildren(namespace: string): Promise<void> {
    await apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } });
    for (const [claim, volume] of this.#claims) await bind(namespace, claim, volume);
    await create(namespace, this.#objects);
  }

  loadEnsembles(namespace: string): Promise<void> {
    return create(namespace, this.#ensembles);
  }

  /** Makes bare claims for the members of another Ensemble, as from snapshots. */
  async clone(namespace: string, ensemble: string): Promise<void> {
    for (const [claim, volume] of this.#claims.filter(([one]) => isOfMember(one))) {
      const name = claim.metadata.name.replace(/-.*-/u, `-${ensemble}-`);
      await bind(namespace, { ...claim, metadata: { name } }, volume);
    }
  }
}

function isOfMember({ metadata }: Saved): boolean {
  return metadata.name.startsWith("data-");
}

async function copied(claim: Saved, volume: Volume): Promise<Volume> {
  if (!isOfMember(claim)) return volume;
  const path = volume.local.path.replace(/[^/]+$/u, `copy-${randomUUID()}`);
  await must("cp", ["-a", volume.local.path, path]);
  return { ...volume, local: { path } };
}

/** Creates a claim with its volume. The label lets a test delete the volumes in the end. */
async function bind(namespace: string, claim: Saved, volume: Volume): Promise<void> {
  const volumeName = `copy-${randomUUID()}`;
  await apply({
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: volumeName, labels: { copied: "true" } },
    spec: {
      ...(await copied(claim, volume)),
      claimRef: { namespace, name: claim.metadata.name },
      persistentVolumeReclaimPolicy: "Retain",
    },
  });
  await create(namespace, [{ ...claim, spec: { ...claim.spec, volumeName } }]);
}

async function create(namespace: string, objects: readonly Saved[]): Promise<void> {
  const items = objects.map(({ metadata: { name, labels, annotations = {} }, spec, ...rest }) => {
    const own = Object.entries(annotations).filter(([key]) => !key.includes("kubernetes.io/"));
    const hasAddress = (spec?.clusterIP ?? "None") !== "None";
    return {
      ...rest,
      metadata: { name, labels, annotations: Object.fromEntries(own) },
      spec: hasAddress ? { ...spec, clusterIP: undefined, clusterIPs: undefined } : spec,
      status: undefined,
    };
  });
  const list = { apiVersion: "v1", kind: "List", items };
  await kubectl(`create -n ${namespace} -f -`, JSON.stringify(list));
}
