/** The console's context for an Ensemble on Kubernetes. It follows the pods as they come and go. */
import { connectOnce, type Member } from "../../admin/index.ts";
import { EnsembleError, type Clock } from "../../base/index.ts";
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
export interface Way {
  /** The console's credentials for the members. */
  readonly access: Access;
  /** Returns the current state of the object. */
  readonly read: () => Promise<ClusterEnsemble>;
  readonly reach: (pods: readonly MemberPod[]) => Promise<Member[]>;
  /** Returns `host:port` of a pod for a session, which may outlive the pod. */
  readonly serverOf: (target: ClusterEnsemble, pod: MemberPod) => Promise<string>;
  readonly chooseTls: (target: ClusterEnsemble) => Promise<Access["tls"]>;
}

const ANSWER_MS_MAX = 5000;
const SESSION_TIMEOUT_MS = 10_000;

export function createClusterContext(
  { cluster, name, ensemble }: ClusterEnsemble,
  way: Way,
  clock: Clock,
): EnsembleContext {
  const options = { ...way.access, timeoutMs: ANSWER_MS_MAX };
  const look = share(clock, async () => {
    const target = await way.read();
    const [pods, tls] = await Promise.all([listMemberPods(target), way.chooseTls(target)]);
    return { target, pods, tls };
  });
  const find = share(clock, async () => {
    const { target, pods, tls } = await look();
    const withTls = tls === undefined ? {} : { tls };
    const found = await findLiveMembers(target, way, pods, { ...options, ...withTls });
    return { ...found, members: found.members.map((member) => ({ ...member, ...withTls })) };
  });
  const connect = async () => {
    const { target, pods, tls } = await look();
    requireRunning(target, pods);
    const running = pods.filter(({ isRunning }) => isRunning);
    const servers = await Promise.all(running.map((pod) => way.serverOf(target, pod)));
    return connectOnce(servers.join(","), {
      firstConnectTimeoutMs: 2 * ANSWER_MS_MAX,
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      ...way.access,
      ...(tls !== undefined && { tls }),
    });
  };
  const adminLogins = share(clock, async () => {
    const secret = await attempt(cluster.get(SECRET, adminSecretName(ensemble)));
    if (secret instanceof EnsembleError) return way.access;
    const auth = operatorCredentials(secretEntry(secret, "password"));
    return { ...way.access, auth: [...way.access.auth, { scheme: "digest", auth }] };
  });
  return new EnsembleContext({
    name: `${cluster.namespace}/${name}`,
    clock,
    target: { find, options, doctor: `kubectl ensemble doctor ${name} -n ${cluster.namespace}` },
    nodeOf: async (member) => {
      return (await look()).pods.find((pod) => pod.name === member.name)?.node ?? undefined;
    },
    connect: () => forPage(connect()),
    adminLogins,
    rootFix: `Grant it access to the operator's password in Secret ${adminSecretName(ensemble)}`,
  });
}

/** Converts an `EnsembleError` to a `ConsoleError`, whose code tells the page whether to retry. */
export async function forPage<Result>(work: Promise<Result>): Promise<Result> {
  const result = await attempt(work);
  if (!(result instanceof EnsembleError)) return result;
  const { code, message } = result;
  const isKnown = code === "notServing" || code === "notAllowed";
  throw new ConsoleError(isKnown ? code : "failed", message, { cause: result });
}

function share<Value>(clock: Clock, ask: () => Promise<Value>): () => Promise<Value> {
  const recent = new TimedCache<Value>(clock);
  return () => recent.get("", () => forPage(ask()));
}
