/**
 * The names under which clients knew the servers that an ensemble has replaced. They begin when the
 * import has ended, because the old servers need them until then. From that moment, an old server
 * that starts again is found neither by the other old servers nor by clients.
 */
import { buildChild, memberLabels, type KubeObject, type Owner, type SpecObject } from "./child.ts";
import { familyFields, port } from "./services.ts";

/** Annotation of a Service: the name of the ensemble that may take it over. */
export const SUCCESSOR = "ensemble.dev/successor";

/** No pod has this label. A selector for it keeps Kubernetes from adding addresses of its own. */
const POD_ALIASES_LABEL = "ensemble.dev/pod-aliases";

/** The part of `spec.service` that has further names. */
export interface Aliases {
  readonly aliases?: readonly { readonly name: string }[] | undefined;
  readonly podAliases?: { readonly service: string } | undefined;
}

interface Described {
  readonly metadata: Readonly<Record<string, unknown>>;
}

/** Returns the names of all Services for aliases. */
export function aliasNames({ aliases = [], podAliases }: Aliases): string[] {
  return [...aliases.map(({ name }) => name), ...(podAliases ? [podAliases.service] : [])];
}

export function successorOf({ metadata }: Described): string | undefined {
  return (metadata["annotations"] as Record<string, string> | undefined)?.[SUCCESSOR];
}

/** Whether an object is the headless Service of `spec.service.podAliases`. */
export function isForPodAliases({ metadata }: Described): boolean {
  return Object.hasOwn(metadata["labels"] ?? {}, POD_ALIASES_LABEL);
}

/** Returns the Services for aliases. */
export function buildAliases(owner: Owner): SpecObject[] {
  if (!haveBegun(owner)) return [];
  const { ensemble } = owner;
  const { aliases = [], podAliases, client } = ensemble.spec.service;
  const kind = { apiVersion: "v1", kind: "Service" };
  const services = aliases.map(({ name, port: number, clusterIP }) => {
    const ports = [port("client", number)];
    const address = clusterIP === undefined ? {} : { clusterIP };
    const spec = { ...address, selector: memberLabels(ensemble), ports, ...familyFields(owner) };
    return buildChild(owner, { ...kind, name, content: { spec } });
  });
  if (podAliases === undefined) return services;
  const labels = { [POD_ALIASES_LABEL]: ensemble.metadata.name };
  const spec = { clusterIP: "None", selector: labels, ports: [port("client", client.port)] };
  const name = podAliases.service;
  return [...services, buildChild(owner, { ...kind, name, labels, content: { spec } })];
}

/**
 * Returns the EndpointSlice that gives the former pods' names an address; null if there are none.
 * It is empty during an import, and shows then that the operator may write it.
 *
 * @param address - of the Service for clients, which outlives every pod.
 * @param isOwned - whether the Service of these names is the ensemble's. Another gets no endpoints.
 */
export function buildPodAliases(
  owner: Owner,
  address: string | undefined,
  isOwned: boolean,
): KubeObject | null {
  const { metadata, spec } = owner.ensemble;
  const { podAliases, client } = spec.service;
  if (podAliases === undefined || address === undefined) return null;
  if (haveBegun(owner) && !isOwned) return null;
  const hosts = haveBegun(owner) ? podAliases.hosts : [];
  return buildChild(owner, {
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    name: metadata.name,
    labels: {
      "kubernetes.io/service-name": podAliases.service,
      "endpointslice.kubernetes.io/managed-by": "ensemble.dev",
    },
    content: {
      addressType: address.includes(":") ? "IPv6" : "IPv4",
      ports: [{ name: "client", port: client.port, protocol: "TCP", appProtocol: "tcp" }],
      endpoints: hosts.map((hostname) => {
        return { hostname, addresses: [address], conditions: { ready: true } };
      }),
    },
  });
}

function haveBegun({ ensemble: { status } }: Owner): boolean {
  return status?.phase !== undefined && status.phase !== "Importing";
}
