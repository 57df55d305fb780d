/**
 * The Services of an ensemble: one that gives members their DNS names, one for clients, and one for
 * each member if clients outside the cluster must reach it.
 */
import type { Ensemble } from "../api/ensemble.ts";
import type { ClientServiceSpec, ExternalServiceSpec } from "../api/spec-schema.ts";
import {
  CLIENT_PORT,
  MEMBER_PORTS,
  buildChild,
  memberLabels,
  membersServiceName,
} from "./child.ts";
import type { Owner, SpecObject } from "./child.ts";
import { needsClientSources } from "./exposure.ts";
import { EXTERNAL_PORT, withPod } from "./external.ts";
import { podName, presentIds, wantedIds } from "./member-names.ts";

/**
 * Returns all Services.
 *
 * @param clientPort - the port at which members listen for clients.
 * @param isListening - whether they also listen at `EXTERNAL_PORT`.
 */
export function buildServices(
  owner: Owner,
  clientPort: number = CLIENT_PORT,
  isListening = false,
): SpecObject[] {
  const { external } = owner.ensemble.spec.service;
  // Clients try an advertised address for as long as its member is in the membership.
  const idsOf = external?.advertisedHost === undefined ? wantedIds : presentIds;
  const target = isListening ? EXTERNAL_PORT.name : "client";
  return [
    buildMembersService(owner, clientPort),
    buildClientService(owner),
    ...(external === undefined
      ? []
      : idsOf(owner.ensemble).map((id) => buildExternalService(owner, id, external, target))),
  ];
}

export function externalServiceName(ensemble: Ensemble, id: number): string {
  return `${podName(ensemble, id)}-external`;
}

/**
 * Returns the Service for the members' names. The names resolve before members are ready, because
 * members need each other to become ready. Connections go directly to pods, so the ports are those
 * of the pods.
 */
function buildMembersService(owner: Owner, clientPort: number): SpecObject {
  const { ensemble } = owner;
  return buildChild(owner, {
    apiVersion: "v1",
    kind: "Service",
    name: membersServiceName(ensemble),
    content: {
      spec: {
        clusterIP: "None",
        publishNotReadyAddresses: true,
        selector: memberLabels(ensemble),
        ports: [
          port("client", clientPort),
          port("quorum", MEMBER_PORTS.quorum),
          port("election", MEMBER_PORTS.election),
          port("metrics", MEMBER_PORTS.metrics, "http"),
        ],
        ...familyFields(owner),
      },
    },
  });
}

function buildClientService(owner: Owner): SpecObject {
  const { ensemble } = owner;
  const { client } = ensemble.spec.service;
  const clientPort = port("client", client.port);
  return buildChild(owner, {
    apiVersion: "v1",
    kind: "Service",
    name: ensemble.metadata.name,
    annotations: client.annotations,
    content: {
      spec: {
        type: client.type,
        ...(needsClientSources(ensemble) && { externalTrafficPolicy: "Local" }),
        selector: memberLabels(ensemble),
        ports: [
          client.nodePort === undefined ? clientPort : { ...clientPort, nodePort: client.nodePort },
        ],
        ...loadBalancerFields(client),
        ...familyFields(owner),
      },
    },
  });
}

/**
 * Returns the Service for one pod. Connections go directly to the pod's node, without a hop through
 * another node.
 */
function buildExternalService(
  owner: Owner,
  id: number,
  external: ExternalServiceSpec,
  targetPort: string,
): SpecObject {
  const { ensemble } = owner;
  const pod = podName(ensemble, id);
  const entries = Object.entries(external.annotations);
  return buildChild(owner, {
    apiVersion: "v1",
    kind: "Service",
    name: externalServiceName(ensemble, id),
    annotations: Object.fromEntries(entries.map(([key, value]) => [key, withPod(value, pod)])),
    content: {
      spec: {
        type: external.type,
        externalTrafficPolicy: "Local",
        // Like its internal name, an advertised one reaches a member whose sidecar is failing.
        ...(external.advertisedHost !== undefined && { publishNotReadyAddresses: true }),
        selector: { ...memberLabels(ensemble), "statefulset.kubernetes.io/pod-name": pod },
        ports: [{ ...port("client", ensemble.spec.service.client.port), targetPort }],
        ...loadBalancerFields(external),
        ...familyFields(owner),
      },
    },
  });
}

export function familyFields({ ensemble }: Owner): object {
  const { ipFamilyPolicy } = ensemble.spec.service;
  return ipFamilyPolicy === undefined ? {} : { ipFamilyPolicy };
}

function loadBalancerFields(spec: ClientServiceSpec | ExternalServiceSpec): object {
  const { loadBalancerClass, loadBalancerSourceRanges } = spec;
  return {
    ...(loadBalancerClass === undefined ? {} : { loadBalancerClass }),
    ...(loadBalancerSourceRanges.length === 0 ? {} : { loadBalancerSourceRanges }),
  };
}

/**
 * Returns a port that names its target port, so that a Service need not know the number. A service
 * mesh reads `appProtocol`, and passes `tcp` through unchanged, with or without TLS.
 */
export function port(name: string, number: number, appProtocol: "tcp" | "http" = "tcp"): object {
  return { name, port: number, targetPort: name, protocol: "TCP", appProtocol };
}
