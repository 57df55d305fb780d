/**
 * Tells whether two stores may have one location. In doubt they do: that stops pruning with a
 * warning, whereas the opposite error deletes backups. So a private host's name proves nothing,
 * because one server may have several.
 */
import { posix } from "node:path";
import * as v from "valibot";
import { CLAIM, KubeError, VOLUME, type KubeClient } from "../../kube/index.ts";
import type { StoreSpec } from "../api/backup-schemas.ts";
import { annotationsOf } from "../objects/cluster-reader.ts";

/** What a store's spec proves about its location. A missing field may have any value. */
export const PLACE = v.object({
  kind: v.optional(v.picklist(["bucket", "container", "volume", "nfs"])),
  /** The provider of a bucket, or the account of a container. */
  owner: v.optional(v.string()),
  path: v.optional(v.string()),
});

export type Place = Readonly<v.InferOutput<typeof PLACE>>;

const AWS_HOST = /(?:^|\.)s3[.-].*amazonaws\.com(?:\.cn)?$/u;
const GOOGLE_HOST = /\.googleapis\.com$/u;
const AZURE_HOST = /^([a-z0-9]+)(?:[.-][\w.-]+)?\.blob\.(?:core|storage\.azure)\./u;

/** Kubernetes sets it on a PVC that gets a new volume from its StorageClass. */
const PROVISIONER = "volume.kubernetes.io/storage-provisioner";

const ANY_EXPORT: Place = { kind: "nfs" };

interface VolumeSource {
  readonly nfs?: { readonly path: string };
  readonly local?: object;
}

export function findPlace({ s3, gcs, azure, volume, nfs }: StoreSpec): Place {
  if (s3 !== undefined) {
    const owner = providerOf(s3.endpoint);
    return { kind: "bucket", owner, path: pathOf(s3.bucket, s3.prefix) };
  }
  if (gcs !== undefined)
    return { kind: "bucket", owner: "google", path: pathOf(gcs.bucket, gcs.prefix) };
  if (azure !== undefined) {
    const owner = AZURE_HOST.exec(hostOf(azure.endpoint))?.[1] ?? azure.account;
    return { kind: "container", owner, path: pathOf(azure.container, azure.prefix) };
  }
  if (volume !== undefined) return { kind: "volume", path: volume.claimName };
  return nfs === undefined ? {} : { kind: "nfs", path: pathOf(nfs.path) };
}

export function mayBeSamePlace(one: Place, other: Place): boolean {
  return (["kind", "owner", "path"] as const).every(
    (field) =>
      one[field] === undefined || other[field] === undefined || one[field] === other[field],
  );
}

/** Also looks behind PVCs, which may be bound to an NFS export. @throws KubeError */
export async function mayShareLocation(
  client: KubeClient,
  namespace: string,
  [one, other]: readonly [Place, Place],
): Promise<boolean> {
  if (mayBeSamePlace(one, other)) return true;
  if (![one, other].every(({ kind }) => kind === "volume" || kind === "nfs")) return false;
  return mayBeSamePlace(
    await resolveClaim(client, namespace, one),
    await resolveClaim(client, namespace, other),
  );
}

/** Returns the export that a PVC is or may be on. Any other place stays as it is. */
async function resolveClaim(client: KubeClient, namespace: string, place: Place): Promise<Place> {
  if (place.kind !== "volume") return place;
  // The operator may list PVCs, but not get them.
  const fieldSelector = `metadata.name=${place.path ?? ""}`;
  const [claim] = (await client.list(CLAIM, { namespace, fieldSelector })).objects;
  const { volumeName = "" } = (claim?.["spec"] ?? {}) as { readonly volumeName?: string };
  if (claim === undefined || volumeName === "") return place;
  const { nfs, local } = await readVolume(client, volumeName);
  if (nfs !== undefined) return { kind: "nfs", path: pathOf(nfs.path) };
  return local !== undefined || PROVISIONER in annotationsOf(claim) ? place : ANY_EXPORT;
}

/** An operator that watches only some namespaces may lack the permission. */
async function readVolume(client: KubeClient, name: string): Promise<VolumeSource> {
  try {
    return (await client.get(VOLUME, { name }))["spec"] as VolumeSource;
  } catch (error) {
    if (error instanceof KubeError && ["NOT_FOUND", "FORBIDDEN"].includes(error.code)) return {};
    throw error;
  }
}

/** Without an endpoint in the spec, a Secret, a variable or a config file may name any. */
function providerOf(endpoint: string | undefined): string | undefined {
  if (endpoint === undefined) return undefined;
  const host = hostOf(endpoint);
  if (AWS_HOST.test(host)) return "aws";
  return GOOGLE_HOST.test(host) ? "google" : "other";
}

function hostOf(endpoint = ""): string {
  return URL.parse(endpoint)?.hostname.replace(/\.$/u, "") ?? "";
}

function pathOf(root: string, prefix = ""): string {
  return posix.join("/", root, prefix, "/");
}
