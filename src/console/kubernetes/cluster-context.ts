/** The console's context for an Ensemble on Kubernetes. It follows the pods as they come and go. */
import { connectOnce, type Member } from "../../admin/index.ts";
import { EnsembleError, type Clock, withContext } from "../../base/index.ts";
import type { Access } from "../../client/index.ts";
import { SECRET } from "../../kube/index.ts";
import { attempt } from "../../kube/user/index.ts";
import { adminSecretName, operatorCredentials } from "../../operator/index.ts";
import {
  findLiveMembers,
  listMemberPods,
  requireRunning,
  secretEntry,
} from "../../operator/inspect/index.ts";
import type { ClusterEnsemble, MemberPod } from "../../operator/inspect/index.ts";
import { ConsoleError } from "../console-error.ts";
import { EnsembleContext } from "../ensemble-context.ts";
import { TimedCache } from "./timed-cache.ts";

/** How the console connects to members: by port forwarding, or from inside the cluster. */
export interface Transport {
  /** The console's credentials for the members. */
  readonly access: Access;
  /** Returns the current state of the object. */
  readonly read: () => Promise<ClusterEnsemble>;
  readonly reach: (pods: readonly MemberPod[]) => Promise<Member[]>;
  /** Returns `host:port` of a pod for a session, which may outlive the pod. */
  readonly serverOf: (target: ClusterEnsemble, pod: MemberPod) => Promise<string>;
  readonly chooseTls: (target: ClusterEnsemble) => Promise<Access["tls"]>;
  /** Returns the TLS without which no password goes to an admin port. */
  readonly chooseAdminTls: (target: ClusterEnsemble) => Promise<Access["tls"]>;
}

const REQUEST_TIMEOUT_MS = 5000;
const SESSION_TIMEOUT_MS = 10_000;

/** @param mayAdminister - whether the context's users may benefit from the operator's password. */
export function createClusterContext(
  { cluster, name, ensemble }: ClusterEnsemble,
  transport: Transport,
  clock: Clock,
  mayAdminister = true,
): EnsembleContext {
  const options = { ...transport.access, timeoutMs: REQUEST_TIMEOUT_MS };
  const discover = cached(clock, async () => {
    const target = await transport.read();
    const [pods, tls] = await Promise.all([listMemberPods(target), transport.chooseTls(target)]);
    return { target, pods, tls };
  });
  const find = cached(clock, async () => {
    const { target, pods, tls } = await discover();
    const withTls = tls === undefined ? {} : { tls };
    const found = await findLiveMembers(target, transport, pods, { ...options, ...withTls });
    return { ...found, members: found.members.map((member) => ({ ...member, ...withTls })) };
  });
  const connect = async () => {
    const { target, pods, tls } = await discover();
    requireRunning(target, pods);
    const running = pods.filter(({ isRunning }) => isRunning);
    const servers = await Promise.all(running.map((pod) => transport.serverOf(target, pod)));
    return connectOnce(servers.join(","), {
      firstConnectTimeoutMs: 2 * REQUEST_TIMEOUT_MS,
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      ...transport.access,
      ...(tls !== undefined && { tls }),
    });
  };
  const adminLogins = cached(clock, async () => {
    if (!mayAdminister) return transport.access;
    const secret = await attempt(cluster.get(SECRET, adminSecretName(ensemble)));
    if (secret instanceof EnsembleError) return transport.access;
    const auth = operatorCredentials(secretEntry(secret, "password"));
    const tls = await transport.chooseAdminTls(await transport.read());
    const all = [...transport.access.auth, { scheme: "digest", auth }];
    return { ...transport.access, auth: all, ...(tls && { tls }) };
  });
  const doctor = `kubectl ensemble doctor ${name} -n ${cluster.namespace}`;
  return new EnsembleContext({
    name: `${cluster.namespace}/${name}`,
    clock,
    target: { find, options, doctor: withContext(doctor, cluster.flags) },
    nodeOf: async (member) => {
      return (await discover()).pods.find((pod) => pod.name === member.name)?.node ?? undefined;
    },
    connect: () => withConsoleErrors(connect()),
    adminLogins,
    rootFix: mayAdminister
      ? `Grant it access to the operator's password in Secret ${adminSecretName(ensemble)}`
      : "It does so only for users who may update ensembles/data",
  });
}

/** Converts an `EnsembleError` to a `ConsoleError`, whose code tells the page whether to retry. */
export async function withConsoleErrors<Result>(work: Promise<Result>): Promise<Result> {
  const result = await attempt(work);
  if (!(result instanceof EnsembleError)) return result;
  const { code, message } = result;
  const isKnown = code === "notServing" || code === "notAllowed";
  throw new ConsoleError(isKnown ? code : "failed", message, { cause: result });
}

function cached<Value>(clock: Clock, ask: () => Promise<Value>): () => Promise<Value> {
  const recent = new TimedCache<Value>(clock);
  return () => recent.get("", () => withConsoleErrors(ask()));
}
