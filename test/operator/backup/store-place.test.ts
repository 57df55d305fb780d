/** Two stores count as one location unless their specs prove otherwise. */
import { expect, onTestFinished, test } from "vitest";
import type { StoreSpec } from "../../../src/operator/api/backup-schemas.ts";
import {
  findPlace,
  mayBeSamePlace,
  mayShareLocation,
} from "../../../src/operator/backup/store-place.ts";
import type { Json } from "../../kube/support/fake-api-server.ts";
import { openFixture } from "../../kube/support/fixture.ts";

const s3 = (more: object = {}) => ({ s3: { bucket: "backups", ...more } });
const azure = (more: object) => ({ azure: { container: "backups", ...more } });
const nfs = (server: string, path: string) => ({ nfs: { server, path } });
const blobs = (host: string) => azure({ endpoint: `https://${host}` });
const GCS = { gcs: { bucket: "backups" } };
const AWS = s3({ endpoint: "https://s3.eu-west-1.amazonaws.com" });
const ON_SITE = s3({ endpoint: "https://minio.example" });

function answers(...stores: [object, object]): boolean[] {
  const [one, other] = stores.map((store) => findPlace(store as StoreSpec));
  return [mayBeSamePlace(one!, other!), mayBeSamePlace(other!, one!)];
}

test.each<[string, object, object]>([
  ["an empty prefix", s3(), s3({ prefix: "/" })],
  ["slashes around a prefix", s3({ prefix: "a" }), s3({ prefix: "/a/" })],
  ["a slash after an export", nfs("nas", "/a"), nfs("nas", "/a/")],
  ["two NFS hosts", nfs("nas", "/a"), nfs("nas.example", "/a")],
  ["two private endpoints", ON_SITE, s3({ endpoint: "http://minio.storage.svc:9000" })],
  ["a load balancer at AWS", ON_SITE, s3({ endpoint: "https://a.eu-west-1.elb.amazonaws.com" })],
  ["a regional endpoint", s3(), AWS],
  ["no endpoint", ON_SITE, s3()],
  ["an endpoint in a Secret", ON_SITE, s3({ credentialsSecretName: "minio" })],
  ["a config file", ON_SITE, { ...s3(), podTemplate: { env: [{ name: "AWS_CONFIG_FILE" }] } }],
  ["a VPC endpoint", AWS, s3({ endpoint: "https://bucket.vpce-1.s3.a.vpce.amazonaws.com" })],
  ["a variable", ON_SITE, { ...s3(), podTemplate: { env: [{ name: "AWS_ENDPOINT_URL_S3" }] } }],
  ["Google's S3 API", GCS, s3({ endpoint: "https://storage.googleapis.com" })],
  ["Private Service Connect", GCS, { gcs: { ...GCS.gcs, endpoint: "https://psc.example" } }],
  ["an account's endpoint", azure({ account: "one" }), blobs("one.blob.core.windows.net")],
  ["a private link", azure({ account: "one" }), blobs("one.privatelink.blob.core.windows.net")],
  ["a custom domain", azure({ account: "one" }), blobs("two.example")],
  ["an account in a Secret", azure({ account: "one" }), azure({})],
])("stores may have one location despite %s", (_, one, other) => {
  expect(answers(one, other)).toEqual([true, true]);
});

test.each<[string, object, object]>([
  ["AWS and a private endpoint", AWS, ON_SITE],
  ["unrelated variables", ON_SITE, { ...AWS, podTemplate: { env: [{ name: "HTTPS_PROXY" }] } }],
  ["AWS and Google", AWS, GCS],
  ["a bucket and a container", s3(), azure({})],
  ["two buckets", s3(), s3({ bucket: "other" })],
  ["two prefixes", s3({ prefix: "a" }), s3({ prefix: "a/b" })],
  ["two accounts", blobs("one.blob.core.windows.net"), blobs("two.blob.core.windows.net")],
  ["a DNS zone endpoint", azure({ account: "one" }), blobs("two.z7.blob.storage.azure.net")],
  ["two exports", nfs("nas", "/a"), nfs("nas", "/b")],
  ["two volumes", { volume: { claimName: "a" } }, { volume: { claimName: "b" } }],
])("stores have different locations with %s", (_, one, other) => {
  expect(answers(one, other)).toEqual([false, false]);
});

const EXPORT = nfs("nas", "/a");
const CSI = { csi: { driver: "nfs.csi.k8s.io" } };
const PROVISIONED = { "volume.kubernetes.io/storage-provisioner": "any" };

/** The PVCs by name. A volume has the name of its PVC, and may not be read if it has no spec. */
const CLAIMS: Record<string, { volume?: Json; annotations?: Json; isUnbound?: true }> = {
  export: { volume: EXPORT },
  "provisioned-export": { volume: EXPORT, annotations: PROVISIONED },
  "other-export": { volume: nfs("nas", "/b") },
  "static-csi": { volume: CSI },
  "provisioned-csi": { volume: CSI, annotations: PROVISIONED },
  "static-forbidden": {},
  "provisioned-forbidden": { annotations: PROVISIONED },
  local: { volume: { local: { path: "/a" } } },
  unbound: { isUnbound: true },
};

async function openClaims() {
  const fixture = await openFixture();
  onTestFinished(() => fixture.close());
  const { server, client } = fixture;
  for (const [name, { volume, annotations = {}, isUnbound }] of Object.entries(CLAIMS)) {
    server.create("persistentvolumeclaims", {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name, namespace: "default", annotations },
      spec: isUnbound ? {} : { volumeName: name },
    });
    const metadata = { name, namespace: "" };
    const object = { apiVersion: "v1", kind: "PersistentVolume", metadata, spec: volume };
    if (volume !== undefined) server.create("persistentvolumes", object);
  }
  const refusal = { code: 403, reason: "Forbidden", message: "only namespaces" };
  server.refuses = ({ path }) => (path.endsWith("-forbidden") ? refusal : null);
  const placeOf = (store: object) => findPlace(store as StoreSpec);
  return (claimName: string, other: object): Promise<boolean> =>
    mayShareLocation(client, "default", [placeOf({ volume: { claimName } }), placeOf(other)]);
}

test.each([
  ["export", true],
  ["provisioned-export", true],
  ["static-csi", true],
  ["static-forbidden", true],
  ["other-export", false],
  ["provisioned-csi", false],
  ["provisioned-forbidden", false],
  ["local", false],
  ["unbound", false],
  ["missing", false],
])("the PVC %s may be on an export: %s", async (name, isShared) => {
  const mayShare = await openClaims();
  expect(await mayShare(name, EXPORT)).toBe(isShared);
  expect(await mayShare(name, { volume: { claimName: "export" } })).toBe(isShared);
  expect(await mayShare(name, { volume: { claimName: name } })).toBe(true);
  expect(await mayShare(name, AWS)).toBe(false);
});
