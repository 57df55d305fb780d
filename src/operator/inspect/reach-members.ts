/**
 * Connects to members by port forwarding. Kubernetes encrypts the tunnel to the node, so
 * connections are plaintext where members allow it. They work even with expired certificates.
 */
import type { Member } from "../../admin/index.ts";
import { EnsembleError } from "../../base/index.ts";
import type { TlsOptions } from "../../client/index.ts";
import { CONFIG_MAP, SECRET, type KubeObject } from "../../kube/index.ts";
import { attempt, checkForwarding, forwardPort } from "../../kube/user/index.ts";
import { MEMBER_PORTS } from "../desired/child.ts";
import { bundleName, dialsTls, memberTlsName, requiredHost, tlsEntries } from "../desired/tls.ts";
import type { ClusterEnsemble } from "./find-ensemble.ts";
import type { MemberPod } from "./member-pods.ts";

const HOST = "127.0.0.1";

/** Forwards each pod port once, even for commands that poll. */
export class MemberPorts {
  readonly #target: ClusterEnsemble;
  readonly #ports = new Map<string, Promise<number>>();
  #isAllowed = false;

  constructor(target: ClusterEnsemble) {
    this.#target = target;
  }

  /**
   * Returns a member for each pod. A pod that does not run has no address.
   * @throws EnsembleError if no port can be forwarded.
   */
  async reach(pods: readonly MemberPod[]): Promise<Member[]> {
    await this.#check(pods.filter(({ isRunning }) => isRunning));
    const members = pods.map(async ({ name, id, clientPort, isRunning }) => {
      if (!isRunning) return { name, id, address: null, isStopped: true };
      const address = { host: HOST, port: await this.open(name, clientPort) };
      const admin = { host: HOST, port: await this.open(name, MEMBER_PORTS.admin) };
      return { name, id, address, admin };
    });
    return Promise.all(members);
  }

  /** Returns the loopback port that forwards to a pod's port. */
  open(pod: string, port: number): Promise<number> {
    const key = `${pod}:${port}`;
    const local = this.#ports.get(key) ?? forwardPort(this.#target.cluster, pod, port);
    this.#ports.set(key, local);
    return local;
  }

  /** Without this check, a missing permission would look like members that hang up. */
  async #check(pods: readonly MemberPod[]): Promise<void> {
    if (this.#isAllowed || pods.length === 0) return;
    const { cluster } = this.#target;
    const checks = pods.map(({ name }) => checkForwarding(cluster, name, MEMBER_PORTS.admin));
    // If all fail, report the first reason.
    await Promise.any(checks).catch(() => checks[0]);
    this.#isAllowed = true;
  }
}

/** Stops a command that needs a member. */
export function requireRunning(
  { name, ensemble }: ClusterEnsemble,
  pods: readonly MemberPod[],
): void {
  if (pods.some(({ isRunning }) => isRunning)) return;
  const states = pods.map((pod) => `${pod.name} is ${pod.state}`).join(", ") || "it has no pods";
  const why = ensemble.spec.hibernated ? "it is hibernated" : states;
  const message = `No member of ${name} is running: ${why}. See 'kubectl ensemble status'`;
  throw new EnsembleError("notServing", message);
}

/**
 * Returns the TLS options for the client port; undefined for plain connections. If members demand a
 * certificate and the user gives none, it is the members' own, from their Secret.
 *
 * @param given - from the user's options, which win.
 */
export async function chooseTls(
  { cluster, ensemble }: ClusterEnsemble,
  given: TlsOptions | undefined,
): Promise<TlsOptions | undefined> {
  const rules = ensemble.status?.tls;
  if (given === undefined && (!dialsTls(ensemble) || rules?.plaintext !== false)) return undefined;
  const tls = { servername: requiredHost(ensemble, "client"), allowPartialTrustChain: true };
  const ca = given?.ca ?? dataOf(await cluster.get(CONFIG_MAP, bundleName(ensemble)))["ca.crt"];
  const hasCertificate = (given?.cert ?? given?.pfx) !== undefined;
  if (hasCertificate || rules?.clientAuthentication !== "Need") return { ...tls, ca, ...given };
  const secret = await attempt(cluster.get(SECRET, memberTlsName(ensemble)));
  if (secret instanceof EnsembleError) {
    const fix = "The members require a client certificate: pass --tls-cert";
    throw new EnsembleError(secret.code, `${secret.message}. ${fix}`);
  }
  const pem = secretEntry(secret, tlsEntries("client").key);
  return { ...tls, ca, cert: pem, key: pem, ...given };
}

export function secretEntry(secret: KubeObject, key: string): string {
  return Buffer.from(dataOf(secret)[key] ?? "", "base64").toString();
}

function dataOf(object: KubeObject): Readonly<Record<string, string>> {
  return (object["data"] ?? {}) as Readonly<Record<string, string>>;
}
