/** The two transports from a console to an Ensemble's members. */
import { EnsembleError } from "../../base/index.ts";
import type { Access } from "../../client/index.ts";
import { SECRET } from "../../kube/index.ts";
import { attempt } from "../../kube/user/index.ts";
import { MEMBER_PORTS, dialsTls, memberTlsName, membersServiceName } from "../../operator/index.ts";
import { readTarget, MemberPorts, chooseTls, secretEntry } from "../../operator/inspect/index.ts";
import type { ClusterEnsemble } from "../../operator/inspect/index.ts";
import { ConsoleError } from "../console-error.ts";
import type { Transport } from "./cluster-context.ts";

/** From the user's machine, with their permissions and credentials. */
export function overForwardedPorts(first: ClusterEnsemble, access: Access): Transport {
  const ports = new MemberPorts(first);
  return {
    access,
    read: () => readTarget(first.cluster, first.name),
    reach: (pods) => ports.reach(pods),
    serverOf: async (_, { name, clientPort }) => `127.0.0.1:${await ports.open(name, clientPort)}`,
    chooseTls: (target) => chooseTls(target, access.tls),
    // The tunnel is encrypted.
    chooseAdminTls: async () => undefined,
  };
}

/** From the chart's pod. It has no credentials, so ACLs treat it as an anonymous client. */
export function insideCluster(read: Transport["read"]): Transport {
  return {
    access: { auth: [] },
    read,
    // By address, because DNS knows a new pod only after some seconds.
    reach: async (pods) => {
      return pods.map(({ name, id, ip: host, clientPort: port, isRunning }) => {
        if (!isRunning || host === null) return { name, id, address: null, isStopped: true };
        return { name, id, address: { host, port }, admin: { host, port: MEMBER_PORTS.admin } };
      });
    },
    // By name, because the address may go to a member of another ensemble.
    serverOf: async ({ cluster, ensemble }, { name, clientPort }) => {
      return `${name}.${membersServiceName(ensemble)}.${cluster.namespace}.svc:${clientPort}`;
    },
    chooseTls: chooseTlsInside,
    chooseAdminTls,
  };
}

/** No tunnel protects these connections, so they use TLS wherever possible. */
async function chooseTlsInside(target: ClusterEnsemble): Promise<Access["tls"]> {
  const { ensemble, cluster } = target;
  if (!dialsTls(ensemble)) return undefined;
  const tls = await attempt(chooseTls(target, {}));
  if (!(tls instanceof EnsembleError)) return tls;
  const rules = ensemble.status?.tls;
  if (tls.code !== "notAllowed" || rules?.clientAuthentication !== "Need") throw tls;
  if (rules.plaintext) return undefined;
  throw new ConsoleError(
    "notAllowed",
    "The members require a client certificate, but this console has none. " +
      `Let its ServiceAccount get the Secret ${memberTlsName(ensemble)}, or run ` +
      `'kubectl ensemble console ${target.name} -n ${cluster.namespace} --local'`,
  );
}

/** The admin port shows the quorum's certificate. Its CA is the clients', unless they have two. */
async function chooseAdminTls(target: ClusterEnsemble): Promise<Access["tls"]> {
  const { ensemble, cluster } = target;
  if (!dialsTls(ensemble)) return undefined;
  const domain = `${cluster.namespace}.svc.${ensemble.spec.clusterDomain}`;
  const servername = `*.${membersServiceName(ensemble)}.${domain}`;
  const tls = { servername, allowPartialTrustChain: true };
  const secret = await attempt(cluster.get(SECRET, memberTlsName(ensemble)));
  if (!(secret instanceof EnsembleError))
    return { ...tls, ca: secretEntry(secret, "quorum-ca.pem") };
  const ofClients = await attempt(chooseTls(target, {}));
  return ofClients instanceof EnsembleError ? tls : { ...ofClients, ...tls };
}
