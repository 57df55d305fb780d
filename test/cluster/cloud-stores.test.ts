/** The chart with emulators of GCS and Azure, through a key rotation and a lost namespace. */
import { join } from "node:path";
import { AccountSASPermissions, BlobServiceClient } from "@azure/storage-blob";
import { afterAll, beforeAll, test } from "vitest";
import { locationOf } from "../../src/operator/desired/backup-pods.ts";
import {
  AZURE_KEY,
  AZURITE,
  azureConnection,
  federatedKey,
  installAzurite,
  installFakeGcs,
} from "../support/installs/cloud-emulators.ts";
import { connect } from "../support/strict-client.ts";
import { BackupObjects } from "./support/backup-objects.ts";
import { clusterTransport } from "./support/cluster-transport.ts";
import {
  EnsembleOnCluster,
  WITH_TESTS,
  installOperator,
  removeOperator,
} from "./support/ensemble-on-cluster.ts";
import { buildImage } from "./support/images.ts";
import { apply, kubectl, must } from "./support/kubectl.ts";
import { SPEC } from "./support/on-three-nodes.ts";
import { IMAGE } from "./support/versions.ts";

const CLOUDS = "clouds";
const POLL = { interval: 2000 };
const SCHEDULE = "ensemblebackupschedule zk";
const endpointOf = (name: string): string => `http://${name}.${CLOUDS}.svc:9000`;
const variables = (env: Record<string, string>) =>
  Object.entries(env).map(([name, value]) => ({ name, value }));

/** Even a pod that missed its Secret must not look for a metadata service. */
const NO_METADATA = variables({
  METADATA_SERVER_DETECTION: "none",
  AZURE_TOKEN_CREDENTIALS: "WorkloadIdentityCredential",
});

const TOKEN_SERVICE = `http.createServer(({ url }, response) => {
  const isValid = url === "/valid";
  response.writeHead(isValid ? 200 : 400, { "content-type": "application/json" });
  response.end(JSON.stringify(isValid ? { access_token: "a", expires_in: 3600 } : { error: "invalid_grant" }));
}).listen(9000)`;

/** The pod has no client for Azure, so its request is signed here. */
const SIGNED = BlobServiceClient.fromConnectionString(
  azureConnection(endpointOf("azure")),
).generateAccountSasUrl(new Date("2100-01-01"), AccountSASPermissions.parse("cw"), "c");

const CREATE_BUCKETS = `fetch("${endpointOf("azure")}/tests/backups${new URL(SIGNED).search}&restype=container", { method: "PUT" })
.then((answer) => require("node:assert").equal(answer.status, 201))
.then(() => fetch("${endpointOf("gcs")}/storage/v1/b", { method: "POST", body: '{"name":"backups"}' }))`;

const common = { prefix: "team", credentialsSecretName: "login" };
const STORES = [
  {
    namespace: "gcs",
    store: { gcs: { ...common, bucket: "backups", endpoint: endpointOf("gcs") } },
    refusal: "invalid_grant",
    secret: (state: string) => ({
      "key.json": federatedKey(
        `${endpointOf("tokens")}/${state}`,
        "/etc/ensemble-secrets/login/subject",
      ),
      subject: "dummy-secret",
    }),
  },
  {
    namespace: "azure",
    store: { azure: { ...common, container: "backups" } },
    refusal: "HTTP 403",
    secret: (state: string) => ({
      AZURE_STORAGE_CONNECTION_STRING: azureConnection(
        endpointOf("azure"),
        state === "valid" ? AZURE_KEY : btoa(state),
      ),
    }),
  },
];

async function serve(name: string, image: string, command: string[], env = {}): Promise<void> {
  const metadata = { name, namespace: CLOUDS, labels: { app: name } };
  const readinessProbe = { tcpSocket: { port: 9000 }, periodSeconds: 2 };
  const containers = [{ name, image, command, env: variables(env), readinessProbe }];
  const object = (kind: string, spec: object) => ({ apiVersion: "v1", kind, metadata, spec });
  await apply(
    object("Service", { selector: metadata.labels, ports: [{ port: 9000 }] }),
    object("Pod", { containers, terminationGracePeriodSeconds: 1 }),
  );
}

async function startEmulators(): Promise<void> {
  const dockerfile = join(import.meta.dirname, "cloud-emulators/Dockerfile");
  const flags = ["--file", dockerfile, `--build-arg=IMAGE=${IMAGE}`];
  await kubectl(`create namespace ${CLOUDS}`);
  await buildImage(await installFakeGcs(), "gcs:test", ...flags);
  await buildImage(await installAzurite(), "azurite:test", ...flags);
  await kubectl(`wait --for=create serviceaccount/default -n ${CLOUDS}`);
  const gcs = "/emulator/fake-gcs-server -scheme http -backend memory -port 9000".split(" ");
  const azurite = `node /emulator/${AZURITE.main} --blobHost 0.0.0.0 --blobPort 9000`.split(" ");
  await serve("gcs", "gcs:test", gcs);
  await serve("tokens", IMAGE, ["node", "-e", TOKEN_SERVICE]);
  await serve("azure", "azurite:test", [...azurite, ...AZURITE.flags], AZURITE.env);
  await kubectl(`wait --for=condition=Ready --timeout=150s pod --all -n ${CLOUDS}`);
  await kubectl(`exec -i -n ${CLOUDS} tokens -- node --input-type=commonjs`, CREATE_BUCKETS);
}

beforeAll(() => Promise.all([installOperator(), startEmulators()]), 15 * 60_000);

afterAll(async () => {
  await kubectl(`delete namespace gcs azure ${CLOUDS} --ignore-not-found --timeout=110s`);
  await removeOperator();
});

test.concurrent.for(STORES)(
  "$namespace: archives once its Secret is rotated, and recovers a lost namespace",
  { timeout: 10 * 60_000 },
  async ({ namespace, store, secret, refusal }, { expect }) => {
    const ensemble = new EnsembleOnCluster(namespace, "zk");
    const backups = new BackupObjects(namespace);
    const metadata = { name: "login", namespace };
    const putKey = (state: string) =>
      apply({ apiVersion: "v1", kind: "Secret", metadata, stringData: secret(state) });
    const connectToPods = () => connect(ensemble.connectString, { transport: clusterTransport });

    const backupStore = { ...store, podTemplate: { env: NO_METADATA } };

    async function prepare(keyState: string): Promise<void> {
      await kubectl(`create namespace ${namespace}`);
      await putKey(keyState);
    }

    async function install(fields: object, more = {}): Promise<string | undefined> {
      const values = JSON.stringify({
        spec: { ...SPEC, replicas: 1, networkPolicy: WITH_TESTS, ...fields },
        ...more,
      });
      const args = ["template", "zk", "charts/ensemble", "-n", namespace, "-f", "-"];
      await kubectl("apply --server-side -f -", await must("helm", args, values));
      return (await ensemble.whenReady()).status?.ensembleUid;
    }

    await prepare("revoked");
    // A new Ensemble would wait for a store that cannot be listed.
    const archive = await install({});
    await install({}, { backupStore });
    await backups.whenPhase("ensemblebackupstore zk", "NotListed", refusal);
    await kubectl(`wait --for=create --timeout=120s deploy/zk-archiver -n ${namespace}`);
    await putKey("valid");
    await backups.whenPhase(SCHEDULE, "Archiving");
    const writer = await connectToPods();
    await writer.create("/precious").finally(() => writer.close());
    const log = `ensemble backup log ${locationOf({ ...store, recipients: [] })} --ensemble ${archive}`;
    const read = () => kubectl(`exec -n ${namespace} deploy/zk-archiver -- ${log}`);
    await expect.poll(read, POLL).toContain("/precious");

    await kubectl(`delete namespace ${namespace} --timeout=150s`);
    await prepare("valid");
    await install({ bootstrap: { restore: { store: "zk" } } }, { backupStore });
    const reader = await connectToPods();
    const { children } = await reader.getChildren("/").finally(() => reader.close());
    expect(children).toContain("precious");
    await backups.whenPhase(SCHEDULE, "Archiving");
    expect(await kubectl(`get ensemblebackupstore -n ${namespace}`)).toMatch(/^zk +backups /mu);
  },
);
