/** Carries over how clients reach the old servers: the names, and who may connect. */
import { podSpecOf } from "../../../kube/index.ts";
import { successorOf } from "../../desired/aliases.ts";
import { MEMBER_PORTS, type Labels } from "../../desired/child.ts";
import { rule } from "../../desired/network-policy.ts";
import { labelsOf } from "../../objects/cluster-reader.ts";
import { finding, type Finding } from "../finding.ts";
import { selects, serviceSpec, setSpec, type Selector } from "./old-objects.ts";
import { toOldName } from "./own-objects.ts";
import type { Survey } from "./survey.ts";

interface Rule {
  readonly ports?: readonly { readonly port?: number | string; readonly endPort?: number }[];
  readonly from?: readonly object[];
  readonly to?: readonly { readonly podSelector?: Selector }[];
}

interface PolicySpec {
  readonly podSelector: Selector;
  readonly policyTypes: readonly string[];
  readonly ingress?: readonly Rule[];
  readonly egress?: readonly Rule[];
}

/** Returns `spec.service`. */
export function carryServices(survey: Survey, clientPort: number) {
  const { set, objects, pods, name: successor } = survey;
  const { serviceName = "" } = setSpec(set);
  const findings: Finding[] = [];
  const aliases: { name: string; port: number; clusterIP: string | undefined }[] = [];
  let hasPodNames = false;
  for (const service of objects.filter(({ kind }) => kind === "Service")) {
    const { name } = service.metadata;
    const {
      selector: matchLabels,
      ports = [],
      type,
      clusterIP,
      externalIPs,
    } = serviceSpec(service);
    if (matchLabels === undefined || !selectsOld(survey, { matchLabels })) continue;
    const block = (message: string, fix: string): void => {
      findings.push(finding("blocks", `Service ${name}`, message, fix));
    };
    const forClients = ports.filter(({ targetPort }) =>
      isClientPort(survey, clientPort, targetPort),
    );
    const isShared = objects.some(
      (one) =>
        one.kind === "Pod" &&
        pods.every(({ pod }) => pod !== one) &&
        selects({ matchLabels }, labelsOf(one.metadata)),
    );
    if (name === serviceName && clusterIP === "None") hasPodNames = true;
    else if (forClients[0] === undefined) {
      const message = "It has no client port, and is not carried over";
      findings.push(finding("differs", `Service ${name}`, message));
      continue;
    } else
      aliases.push({
        name,
        port: clusterIP === "None" ? clientPort : forClients[0].port,
        clusterIP,
      });
    if (isShared) block("It also selects other pods", "Give the servers a Service of their own.");
    if (forClients.length > 1) block("It has several client ports", "Keep one of them.");
    if (type !== "ClusterIP" || externalIPs !== undefined) {
      const fix = "Move its clients to another Service, or give adopt the servers' addresses.";
      block("Its external addresses cannot be preserved", fix);
    }
    const other = successorOf(service) ?? successor;
    if (other !== successor) block(`It is reserved for the Ensemble ${other}`, "");
  }
  if (!hasPodNames) {
    const message = `The pods have no DNS names: '${serviceName}' is not their headless Service`;
    findings.push(finding("blocks", "serviceName", message, "Create that Service."));
  }
  const podAliases = { service: serviceName, hosts: pods.map(({ pod }) => pod.metadata.name) };
  return { service: { client: { port: clientPort }, aliases, podAliases }, findings };
}

/**
 * Returns `spec.networkPolicy`, and the policies that connect old servers and members. A policy
 * denies all traffic that it does not list, so the old pods get one only if they already have one.
 */
export function carryPolicies(survey: Survey, clientPort: number, members: Labels) {
  const { set, objects, name } = survey;
  const all = objects.flatMap(({ kind, metadata, spec }) =>
    kind === "NetworkPolicy" ? { ...(spec as PolicySpec), name: metadata.name } : [],
  );
  const limiting = (type: string) => all.filter(({ policyTypes }) => policyTypes.includes(type));
  const [ingress = [], egress = []] = ["Ingress", "Egress"].map((type) =>
    limiting(type).filter(({ podSelector }) => selectsOld(survey, podSelector)),
  );
  const old = { podSelector: (set["spec"] as { selector: Selector }).selector };
  const own = { podSelector: { matchLabels: members } };
  const opens = ({ ports = [] }: Rule): boolean =>
    ports.length === 0 ||
    ports.some(
      ({ port, endPort = 0 }) =>
        port === undefined ||
        isClientPort(survey, clientPort, port) ||
        (Number(port) <= clientPort && clientPort <= endPort),
    );
  const rules = ingress.flatMap((policy) => policy.ingress ?? []).filter(opens);
  const isOpen = ingress.length === 0 || rules.some(({ from = [] }) => from.length === 0);
  const isConfined = limiting("Egress").some(({ podSelector }) => selects(podSelector, members));
  const networkPolicy = {
    ...(!isOpen && { clients: [...rules.flatMap(({ from = [] }) => from), own] }),
    ...(isConfined && { egress: [{ to: [old] }] }),
  };
  const policyTypes = [
    ingress.length > 0 ? "Ingress" : [],
    egress.length > 0 ? "Egress" : [],
  ].flat();
  const toOld = {
    ...old,
    policyTypes,
    ...(ingress.length > 0 && { ingress: [{ from: [own] }] }),
    ...(egress.length > 0 && { egress: [{ to: [own] }] }),
  };
  // The old servers serve their clients until they stop, so they follow the members until then.
  const fromOld = { ...own, ingress: [rule([MEMBER_PORTS.quorum, MEMBER_PORTS.election], [old])] };
  const policies = {
    [`${name}-from-old`]: fromOld,
    ...(policyTypes.length > 0 && { [toOldName(name)]: toOld }),
  };
  const findings = limiting("Egress").flatMap((policy) => {
    const peers = (policy.egress ?? []).filter(opens).flatMap(({ to = [] }) => to);
    const selectors = peers.flatMap(({ podSelector }) => podSelector ?? []);
    if (egress.includes(policy) || !selectors.some((one) => selectsOld(survey, one))) return [];
    if (selectors.some((one) => selects(one, members))) return [];
    const labels = Object.entries(members).map((label) => label.join("="));
    const fix = `Also allow pods with ${labels.join(" and ")}.`;
    const message = "It lets clients reach the old pods, but not the members";
    return finding("blocks", `NetworkPolicy ${policy.name}`, message, fix);
  });
  return { networkPolicy, policies, findings };
}

function selectsOld({ pods }: Survey, selector: Selector): boolean {
  return pods.some(({ pod }) => selects(selector, labelsOf(pod.metadata)));
}

function isClientPort({ pods }: Survey, clientPort: number, port?: number | string): boolean {
  const declared = pods.flatMap(({ pod }) =>
    podSpecOf(pod).containers.flatMap((c) => c.ports ?? []),
  );
  const named = declared.find(({ name }) => name !== undefined && name === port);
  return (named?.containerPort ?? port) === clientPort;
}
