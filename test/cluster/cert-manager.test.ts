/**
 * An ensemble with the certificate of docs/kubernetes/tls.md, which cert-manager issues and renews.
 */
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { connect as connectTls } from "node:tls";
import { afterAll, beforeAll, expect, test } from "vitest";
import { startCertManager } from "./support/cert-manager.ts";
import {
  EnsembleOnCluster,
  installOperator,
  removeOperator,
} from "./support/ensemble-on-cluster.ts";
import { apply, get, kubectl } from "./support/kubectl.ts";
import { UnderLoad } from "./support/under-load.ts";

const NAMESPACE = "issued";
const DOMAIN = `${NAMESPACE}.svc.cluster.local`;
const secretName = "three-tls";

const ensemble = new EnsembleOnCluster(NAMESPACE, "three");
let stopCertManager: (() => Promise<void>) | undefined;
let load: UnderLoad;
let firstPods: string[];

function issued(kind: string, name: string, spec: object): object {
  return { apiVersion: "cert-manager.io/v1", kind, metadata: { name, namespace: NAMESPACE }, spec };
}

function authority(name: string): object[] {
  const root = { isCA: true, commonName: name, secretName: name, issuerRef: { name: "self" } };
  return [issued("Certificate", name, root), issued("Issuer", name, { ca: { secretName: name } })];
}

/** Asks for the members' certificate, and waits until cert-manager has issued it anew. */
async function request(issuer: string, more: object = {}): Promise<void> {
  await apply(
    issued("Certificate", "three", {
      secretName,
      issuerRef: { name: issuer },
      usages: ["digital signature", "server auth", "client auth"],
      dnsNames: [`*.three-members.${DOMAIN}`, `three.${DOMAIN}`],
      ...more,
    }),
  );
  await kubectl(`wait --for=condition=Ready --timeout=120s certificate/three -n ${NAMESPACE}`);
}

async function readSecret(): Promise<{ ca: string; fingerprint: string }> {
  const { data } = await get<{ data: Record<string, string> }>(
    `secret ${secretName} -n ${NAMESPACE}`,
  );
  const { fingerprint256 } = new X509Certificate(atob(data["tls.crt"]!));
  return { ca: atob(data["ca.crt"]!), fingerprint: fingerprint256 };
}

/** Waits until each member shows clients the Secret's certificate, which is not `former`. */
async function untilShown(former?: string): Promise<void> {
  const isShown = async (): Promise<boolean> => {
    const { ca, fingerprint } = await readSecret();
    const shown = (await ensemble.pods()).map(async ({ status }) => {
      const socket = connectTls({
        host: status.podIP,
        port: 2181,
        ca,
        servername: `three.${DOMAIN}`,
      });
      await once(socket, "secureConnect");
      const { fingerprint256 } = socket.getPeerCertificate();
      socket.destroy();
      return fingerprint256;
    });
    return fingerprint !== former && (await Promise.all(shown)).every((one) => one === fingerprint);
  };
  await expect.poll(isShown, { interval: 2000 }).toBe(true);
  await ensemble.whenReason("TlsInSync", "InSync");
}

const podUids = async () => (await ensemble.pods()).map(({ metadata }) => metadata.uid);

beforeAll(async () => {
  await apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: NAMESPACE } });
  stopCertManager = await startCertManager(NAMESPACE);
  await installOperator();
  await apply(
    issued("Issuer", "self", { selfSigned: {} }),
    ...authority("old"),
    ...authority("new"),
  );
}, 35 * 60_000);

afterAll(async () => {
  await kubectl(`delete namespace ${NAMESPACE} --ignore-not-found --timeout=110s`);
  await stopCertManager?.();
  await removeOperator();
});

test("a new ensemble waits for its certificate, and begins with it", async () => {
  const client = { secretName, plaintext: true, clientAuthentication: "Want" };
  await ensemble.want({
    storage: { size: "100Mi" },
    resources: { requests: { cpu: "10m", memory: "64Mi" } },
    tls: { quorum: { secretName }, client, overlapSeconds: 0 },
  });
  await ensemble.whenReason("Degraded", "SecretUnusable");
  await request("old");
  await ensemble.whenReady();
  await untilShown();
  firstPods = await podUids();
  load = await UnderLoad.start(ensemble.connectString);
});

test("members take up a new certificate with another kind of key", async () => {
  const { fingerprint } = await readSecret();
  await load.during("a new certificate", async () => {
    await request("old", { privateKey: { algorithm: "ECDSA", rotationPolicy: "Always" } });
    await untilShown(fingerprint);
  });
});

test("members move to another issuer", async () => {
  const { fingerprint } = await readSecret();
  await load.during("another issuer", async () => {
    await request("new", { privateKey: { rotationPolicy: "Always" } });
    await untilShown(fingerprint);
  });
  expect(await ensemble.events("AuthorityDropped")).not.toEqual([]);
});

test("no pod was replaced, and no session or acknowledged write is lost", async () => {
  console.log(load.format());
  expect(await load.finish()).toEqual([]);
  expect(await podUids()).toEqual(firstPods);
});
