/**
 * The NetworkPolicy that restricts connections to members. Only members may connect to the ports
 * between members, except while servers of another ensemble are imported. Archivers may follow them
 * like observers. The spec decides about clients and monitoring. The operator and the console may
 * connect from any namespace, wherever they send requests. `egress-policies.ts` is about
 * connections from members.
 */
import { observerPortOf } from "../member-settings.ts";
import {
  CLIENT_PORT,
  CONSOLE_LABELS,
  MEMBER_PORTS,
  OPERATOR_LABELS,
  buildChild,
  memberLabels,
} from "./child.ts";
import type { SpecObject, Owner } from "./child.ts";
import { ARCHIVES_LABEL } from "./backup-pods.ts";
import { externalPorts } from "./external.ts";
import { tenantPeers } from "./tenancy.ts";

/** The operator, in whichever namespace it runs. */
export const OPERATOR_PEER = {
  namespaceSelector: {},
  podSelector: { matchLabels: OPERATOR_LABELS },
};

/** Returns the policy; null if the spec disables it. */
export function buildNetworkPolicy(owner: Owner): SpecObject | null {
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
  const operator = OPERATOR_PEER;
  const webConsole = { namespaceSelector: {}, podSelector: { matchLabels: CONSOLE_LABELS } };
  const ownClients = [operator, webConsole, archivers, ...tenantPeers(ensemble)];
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
          rule(clientPorts, orEverybody(networkPolicy.clients, ...ownClients)),
          rule([MEMBER_PORTS.metrics], orEverybody(networkPolicy.monitoring, operator)),
          rule([MEMBER_PORTS.admin], [operator, webConsole]),
        ],
      },
    },
  });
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
