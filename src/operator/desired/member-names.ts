/**
 * The names of members. A server's id follows from its pod's name, which Kubernetes assigns and
 * keeps. Its address follows from both. Ids of observers are higher than those of all voters.
 */
import type { Ensemble } from "../api/ensemble.ts";
import { CLIENT_PORT, MEMBER_PORTS, membersServiceName } from "./child.ts";

/** Whether a member votes, as written in `server.N` lines. */
export type MemberRole = "participant" | "observer";

/** The id of the first observer. All voters have lower ids. */
const OBSERVER_ID_MIN = 101;

const OBSERVERS_SUFFIX = "-observers";

/**
 * Returns the server id of a pod.
 *
 * @returns null if no pod of an ensemble has this name.
 */
export function memberIdOf(podName: string): number | null {
  const parts = /^(.+)-(0|[1-9][0-9]{0,3})$/u.exec(podName);
  if (parts === null) return null;
  const [, set = "", ordinal] = parts;
  return Number(ordinal) + (set.endsWith(OBSERVERS_SUFFIX) ? OBSERVER_ID_MIN : 1);
}

/** Returns the server id of a `memberHost`, which may have a port. */
export function memberIdOfHost(host: string): number | null {
  return memberIdOf(host.replace(/\..*/u, ""));
}

/** Returns the name of the pod with a server id. */
export function podName({ metadata }: Pick<Ensemble, "metadata">, id: number): string {
  return id < OBSERVER_ID_MIN
    ? `${metadata.name}-${id - 1}`
    : `${metadata.name}${OBSERVERS_SUFFIX}-${id - OBSERVER_ID_MIN}`;
}

/** Returns the ids of all wanted members, ascending. */
export function wantedIds({ spec, status }: Ensemble): number[] {
  const from = (first: number, count: number): number[] =>
    Array.from({ length: count }, (_, index) => first + index);
  return [...from(status?.firstId ?? 1, spec.replicas), ...from(OBSERVER_ID_MIN, spec.observers)];
}

/** Returns the ids of the wanted members, and of those that have yet to leave. */
export function presentIds(ensemble: Ensemble): number[] {
  const { spec, status } = ensemble;
  const replicas = Math.max(spec.replicas, status?.sizes?.members ?? 0);
  const observers = Math.max(spec.observers, status?.sizes?.observers ?? 0);
  return wantedIds({ ...ensemble, spec: { ...spec, replicas, observers } });
}

/** Returns the host name by which the others find a member, even if its IP address changes. */
export function memberHost(ensemble: Ensemble, id: number): string {
  return `${podName(ensemble, id)}.${membersDomain(ensemble)}`;
}

/** Returns the domain of all members' hosts. It resolves to the addresses of their pods. */
export function membersDomain(ensemble: Ensemble): string {
  const { metadata, spec } = ensemble;
  return `${membersServiceName(ensemble)}.${metadata.namespace}.svc.${spec.clusterDomain}`;
}

/** Returns the ensemble of a `memberHost`, which may have a port; null for other hosts. */
export function ensembleOfHost(host: string): { namespace: string; name: string } | null {
  const [, name, namespace] = MEMBER_HOST.exec(host) ?? [];
  return name === undefined || namespace === undefined ? null : { namespace, name };
}

const MEMBER_HOST = /^([^.]+)(?:-observers)?-\d+\.\1-members\.([^.]+)\.svc\b/u;

/** Returns `namespace/name`, which tells an ensemble from its copies in the same cluster. */
export function homeOf({ namespace, name }: Ensemble["metadata"]): string {
  return `${namespace}/${name}`;
}

/** Returns the `homeOf` the ensemble that has these hosts; null if it is `home`, or none has. */
export function otherHomeOf(hosts: readonly string[], home: string | null): string | null {
  const homes = hosts.flatMap((host) => ensembleOfHost(host) ?? []).map(homeOf);
  return homes.some((one) => one === home) ? null : (homes[0] ?? null);
}

/** Returns a member's `server.N` line, as used in server configurations and reconfigurations. */
export function serverLine(
  ensemble: Ensemble,
  id: number,
  role: MemberRole,
  clientPort: number = CLIENT_PORT,
): string {
  const { quorum, election } = MEMBER_PORTS;
  const address = `${memberHost(ensemble, id)}:${quorum}:${election}`;
  return `server.${id}=${address}:${role};${clientPort}`;
}
