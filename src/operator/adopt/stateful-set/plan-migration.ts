/** Plans the migration of a StatefulSet to an Ensemble, from a survey. */
import { parseMembership } from "../../../admin/index.ts";
import { assertDefined } from "../../../base/index.ts";
import type { KubeObject } from "../../../kube/index.ts";
import { readEnsemble } from "../../api/parse-ensemble.ts";
import { MEMBER_PORTS, memberLabels } from "../../desired/child.ts";
import { present } from "../../desired/pod.ts";
import { finding, type Finding } from "../finding.ts";
import { planAdoption } from "../plan-adoption.ts";
import { carryPolicies, carryServices } from "./carry-network.ts";
import { carrySidecars } from "./carry-sidecars.ts";
import {
  findConflicts,
  findHealthProblems,
  findMembershipMismatches,
  findUnsafeSettings,
  isLeaderOrStandalone,
} from "./find-risks.ts";
import type { Migration } from "./migration-record.ts";
import { setSpec } from "./old-objects.ts";
import { manifestOf } from "./own-objects.ts";
import { prepareServers, volumeOf } from "./prepare-servers.ts";
import type { OldProcess } from "./read-process.ts";
import { clientPortOf, membershipOf, type Survey } from "./survey.ts";

/** Properties that ZooKeeper's scripts set for its log. */
const LOG_KEY = /^(?:log\.(?:dir|file|threshold)|root\.logger|jmx\.log4j\.disable)$/u;

/** Findings that apply only to a manual import. */
const MANUAL_IMPORT_ONLY = ["network", "clients", "authSecretName"];

interface Sample {
  readonly pod: KubeObject;
  readonly process: OldProcess;
}

/** `move` is null if the servers cannot be read. It must not begin if a finding blocks it. */
export function planMigration(survey: Survey): { move: Migration | null; findings: Finding[] } {
  const { set, name } = survey;
  const processes = survey.pods.flatMap(({ process }) => process ?? []);
  const unsafe = findUnsafeSettings(processes);
  const unhealthy = findHealthProblems(survey);
  if (unhealthy.length > 0) return { move: null, findings: [...unhealthy, ...unsafe] };
  const pods = survey.pods
    .flatMap(({ pod, process, server }) => (process && server ? { pod, process, server } : []))
    .sort(
      (a, b) =>
        Number(isLeaderOrStandalone(b.server.report.mode)) -
        Number(isLeaderOrStandalone(a.server.report.mode)),
    );
  const leader = assertDefined(pods[0], "One of the servers leads");
  const { process } = leader;
  const clientPort = assertDefined(clientPortOf(process), "A server that has answered has a port");
  const { serviceName = "", replicas, updateStrategy, template } = setSpec(set);
  const { namespace = "" } = set.metadata;
  const hostOf = ({ metadata }: KubeObject): string =>
    `${metadata.name}.${serviceName}.${namespace}.svc.${process.clusterDomain}`;
  const address = `${hostOf(leader.pod)}:${MEMBER_PORTS.quorum}:${MEMBER_PORTS.election}`;
  const isStandalone = leader.server.report.mode === "standalone";
  const line = isStandalone ? `server.${process.id ?? 1}=${address};${clientPort}` : null;
  const { setUp, variables, findings: unprepared } = prepareServers(set, leader, line);
  const old = {
    members: survey.pods.map(({ pod }) => ({
      name: pod.metadata.name,
      id: null,
      address: { host: hostOf(pod), port: clientPort },
    })),
    config: line === null ? membershipOf(process) : parseMembership(line),
    servers: pods.map(({ server, process: { settings } }) => {
      return { ...server, settings: new Map([...settings].filter(([key]) => !LOG_KEY.test(key))) };
    }),
    more: new Map(),
    hasAllSettings: true,
    refusals: [],
    hasCredentials: variables.length > 0,
  };
  const adoption = planAdoption(old, { name, namespace });
  const members = memberLabels(readEnsemble(adoption.manifest, "the new Ensemble"));
  const services = carryServices(survey, clientPort);
  const { networkPolicy, policies, findings: closed } = carryPolicies(survey, clientPort, members);
  const sidecars = carrySidecars(template.spec, process.container);
  const spec = {
    ...carryPods(survey, leader, adoption.manifest["spec"] as Sized, sidecars.fields),
    service: services.service,
    ...(Object.keys(networkPolicy).length > 0 && { networkPolicy }),
  };
  const { env = [] } = template.spec.containers.find((one) => one.name === process.container) ?? {};
  const replaced = env.filter((one) => variables.some((other) => other.name === one.name));
  const move: Migration = {
    ...{ stage: "Joining", setUp, name, spec, policies, replicas, clientPort },
    container: process.container,
    variables: variables.map((one) => ({ ...one })),
    before: { variables: replaced.map((one) => ({ ...one })), updateStrategy },
  };
  readEnsemble(manifestOf(set, move), "the new Ensemble");
  const isCovered = ({ about }: Finding): boolean =>
    MANUAL_IMPORT_ONLY.includes(about) || unsafe.some((one) => one.about === about);
  const findings = [
    ...[unsafe, findMembershipMismatches(survey), unprepared, findConflicts(survey), closed].flat(),
    ...findRestartRisks(move, processes, isStandalone),
    ...services.findings,
    ...adoption.findings.filter((one) => !isCovered(one)),
    ...sidecars.findings,
    describePods(),
  ];
  return { move, findings };
}

function findRestartRisks(
  move: Migration,
  processes: readonly OldProcess[],
  isStandalone: boolean,
): Finding[] {
  if (move.variables.length === 0) return [];
  const differing = move.variables.filter(
    ({ name }) => new Set(processes.map(({ variables }) => variables[name])).size > 1,
  );
  const problems = [
    ...differing.map(({ name }) => `${name} differs between the pods, so it cannot be extended`),
    ...(move.replicas === 2 ? ["Two servers have no quorum while one of them restarts"] : []),
    ...(isStandalone && processes[0]?.id === null
      ? ["The server has no myid file in its dataDir"]
      : []),
  ];
  return problems.map((message) => finding("blocks", "Restart", message));
}

interface Sized {
  readonly storage: { readonly logVolume?: object };
}

/** Adds the storage class, nodes, DNS settings and sidecars of the old pods to a spec. */
function carryPods(
  { set, objects }: Survey,
  { pod, process }: Sample,
  spec: Sized,
  sidecars: object,
): object {
  const claimOf = (key: string): string | undefined =>
    volumeOf(pod, process, process.settings.get(key) ?? "")?.persistentVolumeClaim?.claimName;
  const classOf = (key: string): object => {
    const claim = objects.find(
      ({ kind, metadata }) => kind === "PersistentVolumeClaim" && metadata.name === claimOf(key),
    );
    const { storageClassName } = (claim?.["spec"] ?? {}) as { storageClassName?: string };
    return storageClassName ? { storageClassName } : {};
  };
  const { logVolume, ...data } = spec.storage;
  const hasLogVolume = logVolume !== undefined && claimOf("dataLogDir") !== claimOf("dataDir");
  const storage = {
    ...data,
    ...classOf("dataDir"),
    ...(hasLogVolume && { logVolume: { ...logVolume, ...classOf("dataLogDir") } }),
  };
  const { clusterDomain } = process;
  const { nodeSelector, tolerations, dnsConfig, hostAliases } = setSpec(set).template.spec;
  const podTemplate = present({ nodeSelector, tolerations, dnsConfig, hostAliases, ...sidecars });
  return {
    ...spec,
    storage,
    ...(Object.keys(podTemplate).length > 0 && { podTemplate }),
    ...(clusterDomain !== "cluster.local" && { clusterDomain }),
  };
}

function describePods(): Finding {
  const message = "Members do not inherit the old pods' labels, annotations or affinity";
  const fix = "To change the Ensemble, edit the YAML and apply it with kubectl before --apply.";
  return finding("differs", "spec.podTemplate", message, fix);
}
