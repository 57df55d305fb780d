/**
 * Lets the volumes of one ensemble outlive their claims (decision 0033). A kept volume has the
 * reclaim policy Retain, a label by which it is found, and an annotation with what it had before.
 */
import { KubeError, VOLUME, type KubeClient, type KubeObject } from "../../../kube/index.ts";
import type { PatchStep } from "../../../kube/index.ts";
import type { Timers } from "../../../system/index.ts";
import type { Ensemble } from "../../api/index.ts";
import { homeOf } from "../../desired/member-names.ts";
import { hashOf } from "../../objects/applied-children.ts";
import { annotationsOf, labelsOf } from "../../objects/cluster-reader.ts";
import { FIELD_MANAGER } from "../../objects/resources.ts";

const KEPT_FOR = "ensemble.dev/kept-for";
const KEPT = "ensemble.dev/kept";
const NOTE_PATH = `/metadata/annotations/${KEPT.replace("/", "~1")}`;

/** The time for which ensembles share one list of kept volumes. */
const SHARED_MS = 30_000;

const APPLY = { fieldManager: FIELD_MANAGER, force: true };

/** The content of the annotation. */
interface Note {
  readonly sid: number;
  readonly node: string;
  readonly claimUid: string;
  readonly policy: string;
  /** True if its member must not go back to it. */
  readonly isOutdated?: boolean;
}

export interface KeptVolume extends Note {
  readonly object: KubeObject;
  /** True if it waits for the next claim of its former claim's name. */
  readonly isRecalled: boolean;
}

interface VolumeSpec {
  readonly persistentVolumeReclaimPolicy: string;
  readonly claimRef?: { readonly uid?: string };
  readonly storageClassName?: string;
  readonly hostPath?: object;
  readonly nodeAffinity?: {
    readonly required?: { nodeSelectorTerms: { matchExpressions?: { key: string }[] }[] };
  };
}

/** Tells which ensembles have kept volumes, so that an operator's start needs no list for each. */
export class KeptLabels {
  readonly #timers: Timers;
  #last: { readonly labels: Promise<ReadonlySet<unknown>>; readonly readMs: number } | null = null;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** @throws KubeError */
  async has(client: KubeClient, label: string): Promise<boolean> {
    const readMs = this.#timers.monotonicMs();
    if (this.#last === null || readMs - this.#last.readMs >= SHARED_MS) {
      this.#last = { labels: this.#list(client), readMs };
    }
    return (await this.#last.labels).has(label);
  }

  expire(): void {
    this.#last = null;
  }

  async #list(client: KubeClient): Promise<ReadonlySet<unknown>> {
    try {
      const { objects } = await client.list(VOLUME, { labelSelector: KEPT_FOR });
      return new Set(objects.map(({ metadata }) => labelsOf(metadata)[KEPT_FOR]));
    } catch (error) {
      if (!isForbidden(error)) this.expire();
      throw error;
    }
  }
}

export class KeptVolumes {
  readonly #shared: KeptLabels | undefined;
  /** Undefined if there may be any. */
  #known: readonly [] | null | undefined;
  /** By claim uid, for the fields that do not change. Empty if the volume is unreadable. */
  readonly #specs = new Map<string, Partial<VolumeSpec>>();

  constructor(shared?: KeptLabels) {
    this.#shared = shared;
  }

  async volumeOf(client: KubeClient, claim: KubeObject): Promise<Partial<VolumeSpec>> {
    const name = volumeNameOf(claim);
    if (name === "") return {};
    const spec = this.#specs.get(claim.metadata.uid) ?? (await readSpec(client, name));
    this.#specs.set(claim.metadata.uid, spec);
    return spec;
  }

  /** Returns the kinds of domain that these claims' volumes can leave. Unreadable ones may. */
  async mobilityOf(client: KubeClient, claims: readonly KubeObject[]) {
    const specs = await Promise.all(claims.map((claim) => this.volumeOf(client, claim)));
    const keys = specs.flatMap(topologyKeysOf);
    if (keys.length === 0) return ["node", "zone"] as const;
    return keys.every((key) => key.endsWith("zone")) ? (["node"] as const) : [];
  }

  /**
   * Returns null if the operator has no access to volumes. A list of all volumes is expensive, so
   * an empty one is read again only after a change, or if `isUrgent`.
   */
  async read(client: KubeClient, ensemble: Ensemble, isUrgent: boolean) {
    if (this.#known !== undefined && !isUrgent) return this.#known;
    try {
      const label = labelOf(ensemble);
      const mayHaveAny = isUrgent || ((await this.#shared?.has(client, label)) ?? true);
      const labelSelector = `${KEPT_FOR}=${label}`;
      const objects = mayHaveAny ? (await client.list(VOLUME, { labelSelector })).objects : [];
      this.#known = objects.length === 0 ? [] : undefined;
      // The shared list may be older than these volumes.
      if (isUrgent && objects.length > 0) this.#shared?.expire();
      return objects.map((object): KeptVolume => {
        const note = JSON.parse(annotationsOf(object)[KEPT] ?? "{}") as Note;
        return { ...note, object, isRecalled: specOf(object).claimRef?.uid === undefined };
      });
    } catch (error) {
      if (!isForbidden(error)) throw error;
      this.#known = null;
      return null;
    }
  }

  async keep(
    client: KubeClient,
    ensemble: Ensemble,
    claim: KubeObject,
    place: Pick<Note, "sid" | "node">,
  ): Promise<void> {
    this.#known = undefined;
    const volume = await client.get(VOLUME, { name: volumeNameOf(claim) });
    const policy = specOf(volume).persistentVolumeReclaimPolicy;
    const note: Note = { ...place, claimUid: claim.metadata.uid, policy };
    const { name, uid, resourceVersion } = volume.metadata;
    const labels = { [KEPT_FOR]: labelOf(ensemble) };
    const annotations = { [KEPT]: JSON.stringify(note) };
    const metadata = { name, uid, resourceVersion, labels, annotations };
    const spec = { persistentVolumeReclaimPolicy: "Retain" };
    try {
      await client.apply(VOLUME, { apiVersion: "v1", kind: VOLUME.kind, metadata, spec }, APPLY);
    } finally {
      this.#shared?.expire();
    }
  }
}

function isForbidden(error: unknown): boolean {
  return error instanceof KubeError && error.code === "FORBIDDEN";
}

function topologyKeysOf({ nodeAffinity, hostPath }: Partial<VolumeSpec>): string[] {
  if (hostPath !== undefined) return ["name"];
  const terms = nodeAffinity?.required?.nodeSelectorTerms ?? [];
  const keys = terms.flatMap((term) => term.matchExpressions?.map(({ key }) => key) ?? "name");
  return keys.filter((key) => !key.endsWith("region"));
}

async function readSpec(client: KubeClient, name: string): Promise<Partial<VolumeSpec>> {
  try {
    return specOf(await client.get(VOLUME, { name }));
  } catch (error) {
    if (!(error instanceof KubeError) || error.retriable) throw error;
    return {};
  }
}

/** Kubernetes binds a volume to a claim that it names without a uid. */
export async function recallVolume(client: KubeClient, { object }: KeptVolume): Promise<void> {
  const uid = { path: "/spec/claimRef/uid", value: specOf(object).claimRef?.uid };
  if (uid.value === undefined) return;
  await client.patch(VOLUME, object.metadata, [
    { op: "test", ...uid },
    { op: "remove", path: uid.path },
  ]);
}

export async function outdateVolume(client: KubeClient, volume: KeptVolume): Promise<void> {
  const { sid, node, claimUid, policy } = volume;
  const value = JSON.stringify({ sid, node, claimUid, policy, isOutdated: true });
  await undoRecall(client, volume, [{ op: "add", path: NOTE_PATH, value }]);
}

export async function releaseVolume(client: KubeClient, volume: KeptVolume): Promise<void> {
  await undoRecall(client, volume, [
    { op: "add", path: "/spec/persistentVolumeReclaimPolicy", value: volume.policy },
    { op: "remove", path: `/metadata/labels/${KEPT_FOR.replace("/", "~1")}` },
    { op: "remove", path: NOTE_PATH },
  ]);
}

/**
 * A volume that names a claim that is gone gets no other one. Only then can it be reclaimed.
 * Kubernetes reacts by changing its phase, so `steps` would conflict in a second write.
 */
function undoRecall(client: KubeClient, volume: KeptVolume, steps: readonly PatchStep[]) {
  const { object, isRecalled, claimUid } = volume;
  return client.patch(VOLUME, object.metadata, [
    { op: "test", path: "/metadata/resourceVersion", value: object.metadata.resourceVersion },
    ...(isRecalled ? [{ op: "add", path: "/spec/claimRef/uid", value: claimUid } as const] : []),
    ...steps,
  ]);
}

export function volumeNameOf(claim: KubeObject): string {
  return (claim["spec"] as { readonly volumeName?: string } | undefined)?.volumeName ?? "";
}

/** Whether a volume is bound to a node or a zone. A bare `hostPath` can be mounted on any node. */
export function isPinned({ object }: KeptVolume): boolean {
  const keys = topologyKeysOf({ nodeAffinity: specOf(object).nodeAffinity ?? {} });
  return keys.some((key) => /(?:name|node|zone)$/u.test(key));
}

function specOf(volume: KubeObject): VolumeSpec {
  return volume["spec"] as VolumeSpec;
}

/** The value of a label must begin and end with a letter or a digit. */
function labelOf({ metadata }: Ensemble): string {
  return `${metadata.name}.${hashOf(homeOf(metadata))}0`;
}
