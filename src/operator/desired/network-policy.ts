/**
 * The NetworkPolicy that restricts connections to members. Only members may connect to the ports
 * between members, except while servers of another ensemble are imported. Archivers may follow them
 * like observers. The spec decides about clients and monitoring. Anybody can give a pod the labels
 * of the operator or the console, so their peers name their namespaces. `egress-policies.ts` is
 * about connections from members.
 */
import type { Ensemble } from "../api/ensemble.ts";
import { observerPortOf } from "../member-settings.ts";
import {
  CLIENT_PORT,
  CONSOLE_LABELS,
  MEMBER_PORTS,
  OPERATOR_LABELS,
  buildChild,
  memberLabels,
} from "./child.ts";
import type { Labels, SpecObject, Owner } from "./child.ts";
import { ARCHIVES_LABEL } from "./backup-pods.ts";
import { exposedServices, hasDefaultClients } from "./exposure.ts";
import { externalPorts } from "./external.ts";
import { grantedNamespaces } from "./tenancy.ts";

/** The label that Kubernetes gives each namespace, with its name. */
export const NAMESPACE_LABEL = "kubernetes.io/metadata.name";

/** Where the pods of the operator and of consoles run. */
export interface Installation {
  readonly namespace: string;
  /** Those of consoles, besides `namespace`. */
  readonly consoleNamespaces: readonly string[];
}

/** Returns the policy; null if the spec disables it. */
export function buildNetworkPolicy(owner: Owner, installation: Installation): SpecObject | null {
  const { ensemble } = owner;
  const { networkPolicy, service } = ensemble.spec;
  if (!networkPolicy.enabled) return null;
  const members = { podSelector: { matchLabels: memberLabels(ensemble) } };
  const isImporting = ensemble.status?.phase === "Importing";
  // The port that the pod declares, and those that members of the first build of 0.1.0 may use.
  const clientPorts = ["client", ...new Set([CLIENT_PORT, service.client.port])];
  clientPorts.push(...Object.values(externalPorts(ensemble)));
  const observerPort = observerPortOf(ensemble.spec.config);
  const archivers = {
    podSelector: { matchLabels: { [ARCHIVES_LABEL]: ensemble.metadata.name } },
  };
  const { namespace, consoleNamespaces } = installation;
  const operator = operatorPeer(namespace);
  const webConsole = podsIn([namespace, ...consoleNamespaces], CONSOLE_LABELS);
  const clients = orEverybody(clientPeers(ensemble) ?? [], operator, webConsole, archivers);
  return buildChild(owner, {
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    name: ensemble.metadata.name,
    content: {
      spec: {
        ...members,
        policyTypes: ["Ingress"],
        ingress: [
          // Imported servers may be anywhere.
          rule(
            [MEMBER_PORTS.quorum, ...(observerPort === null ? [] : [observerPort])],
            isImporting ? [] : [members, archivers],
          ),
          rule([MEMBER_PORTS.election], isImporting ? [] : [members]),
          rule(clientPorts, clients),
          rule([MEMBER_PORTS.metrics], orEverybody(networkPolicy.monitoring, operator)),
          rule([MEMBER_PORTS.admin], [operator, webConsole]),
        ],
      },
    },
  });
}

/** Returns who may connect as a client, besides the operator's own pods; null for everybody. */
export function clientPeers(ensemble: Ensemble): readonly object[] | null {
  const chosen = hasDefaultClients(ensemble)
    ? defaultClients(ensemble)
    : ensemble.spec.networkPolicy.clients;
  if (chosen.length === 0) return null;
  const granted = grantedNamespaces(ensemble);
  return granted.length === 0 ? chosen : [...chosen, inNamespaces(granted)];
}

/** Returns no peer if outside clients may be anywhere, because they must authenticate. */
function defaultClients(ensemble: Ensemble): object[] {
  const services = exposedServices(ensemble);
  if (services.some(({ guard }) => guard === "authentication")) return [];
  const ranges = new Set(services.flatMap((service) => service.ranges));
  return [{ podSelector: {} }, ...Array.from(ranges, (cidr) => ({ ipBlock: { cidr } }))];
}

export function operatorPeer(namespace: string): object {
  return podsIn([namespace], OPERATOR_LABELS);
}

function podsIn(namespaces: readonly string[], matchLabels: Labels): object {
  return { ...inNamespaces(namespaces), podSelector: { matchLabels } };
}

function inNamespaces(values: readonly string[]): object {
  return {
    namespaceSelector: { matchExpressions: [{ key: NAMESPACE_LABEL, operator: "In", values }] },
  };
}

/** Returns the allowed peers, `own` included. An empty list allows everybody. */
export function orEverybody(
  peers: readonly object[],
  ...own: readonly object[]
): readonly object[] {
  return peers.length === 0 ? [] : [...peers, ...own];
}

export function rule(ports: readonly (number | string)[], from: readonly object[]): object {
  return {
    ports: ports.map((port) => ({ port, protocol: "TCP" })),
    ...(from.length === 0 ? {} : { from }),
  };
}
