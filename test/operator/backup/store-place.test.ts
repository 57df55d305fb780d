/** Two stores count as one location unless their specs prove otherwise. */
import { expect, test } from "vitest";
import type { StoreSpec } from "../../../src/operator/api/backup-schemas.ts";
import { findPlace, mayBeSamePlace } from "../../../src/operator/backup/store-place.ts";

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
