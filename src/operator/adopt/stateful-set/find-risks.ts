/** Finds what makes the migration of a StatefulSet unsafe. */
import type { KubeObject } from "../../../kube/index.ts";
import { isYes } from "../../member-settings.ts";
import { annotationsOf, labelsOf } from "../../objects/cluster-reader.ts";
import { finding, type Finding } from "../finding.ts";
import { isReady, revisionOf, setSpec } from "./old-objects.ts";
import { ADOPTS, isClaimOf, readEnsembleState } from "./own-objects.ts";
import type { OldProcess } from "./read-process.ts";
import { membershipOf, type Survey } from "./survey.ts";

const SECURITY_KEY = /auth|sasl|ssl|tls|acl|kerberos|secur|superUser|portUnification|x509/iu;
/** Here `false` is the stricter value. */
const DIGEST_KEY = "DigestAuthenticationProvider.enabled";

/** Returns why the servers are unreadable or unhealthy. */
export function findHealthProblems({ set, pods }: Survey): Finding[] {
  const { replicas } = setSpec(set);
  const unhealthy = (message: string): Finding =>
    finding("blocks", "Unhealthy", message, "All servers must be ready, and serve without TLS.");
  if (pods.length !== replicas || replicas === 0) {
    return [unhealthy(`${set.metadata.name} has ${pods.length} of ${replicas} pods`)];
  }
  const findings = pods.flatMap(({ pod, process, server }) => {
    const { name } = pod.metadata;
    if (!isReady(pod)) return unhealthy(`${name} is not ready`);
    if (process !== null) return server === null ? unhealthy(`${name} is not serving`) : [];
    const fix =
      "For other servers, see 'ensemble docs operate/migration', and give adopt their addresses.";
    return finding("blocks", "NotZooKeeper", `No Apache ZooKeeper was found in ${name}`, fix);
  });
  const leaders = pods.filter(({ server }) =>
    isLeaderOrStandalone(server?.report.mode ?? null),
  ).length;
  if (findings.length > 0 || leaders === 1) return findings;
  return [unhealthy(`The pods are not one ensemble: ${leaders} of them are leader or standalone`)];
}

export function isLeaderOrStandalone(mode: string | null): boolean {
  return mode === "leader" || mode === "standalone";
}

/** Finds settings that guard data or keep sessions, and that members would not have. */
export function findUnsafeSettings(processes: readonly OldProcess[]): Finding[] {
  const fix = "See 'ensemble docs kubernetes/adopt#what-is-refused'.";
  const entries = processes.flatMap(({ settings, flagFiles }) => [
    ...flagFiles.map(
      (flag) => [flag, "A JVM options file may contain unchecked settings"] as const,
    ),
    ...[...settings].flatMap(([key, value]): (readonly [string, string])[] => {
      if (key === "localSessionsEnabled" && isYes(value)) {
        return [[key, "Local sessions are lost when their server stops"] as const];
      }
      const isOff = ["false", "no", ""].includes(value.toLowerCase());
      if (!SECURITY_KEY.test(key) || key === "skipACL" || isOff !== (key === DIGEST_KEY)) return [];
      return [[key, "This security setting cannot be carried over"] as const];
    }),
  ]);
  return Array.from(new Map(entries), ([key, message]) => finding("blocks", key, message, fix));
}

/** Checks that the servers are exactly the pods, and find each other by the pods' names. */
export function findMembershipMismatches({ set, pods }: Survey): Finding[] {
  const { serviceName = "" } = setSpec(set);
  const hosts = new Map(
    pods.map(({ pod, process }) => [process?.id, `${pod.metadata.name}.${serviceName}.`]),
  );
  const problems = pods.flatMap(({ pod, process, server }) => {
    if (process === null || server?.report.mode === "standalone") return [];
    const { name } = pod.metadata;
    if ([...process.settings.keys()].some((key) => key.startsWith("group."))) {
      return "The servers use hierarchical quorums";
    }
    const lines = [...(membershipOf(process)?.servers.values() ?? [])];
    if (lines.length !== pods.length) return `${name} lists ${lines.length} servers`;
    return lines.flatMap(({ sid, role, addresses }) => {
      if (role === "observer") return `server.${sid} is an observer`;
      const expected = hosts.get(Number(sid));
      const other = addresses.find(({ host }) => !`${host}.`.startsWith(expected ?? " "));
      return other === undefined ? [] : `${name} lists server.${sid} at ${other.host}`;
    });
  });
  const fix = `Each server must be a voter, listed as POD.${serviceName} even in its own config.`;
  return [...new Set(problems)].map((message) => finding("blocks", "Members", message, fix));
}

/** Finds name conflicts and other blockers in the cluster. */
export function findConflicts(survey: Survey): Finding[] {
  const { set, pods, missingPermissions } = survey;
  const { persistentVolumeClaimRetentionPolicy: retention = {} } = setSpec(set);
  const findings = findNameConflicts(survey).map(({ kind, metadata }) =>
    finding("blocks", "NameTaken", `${kind} ${metadata.name} exists`, "Choose another --name."),
  );
  if (Object.values(retention).includes("Delete")) {
    const message = "The old volumes would be deleted with their pods";
    const about = "persistentVolumeClaimRetentionPolicy";
    findings.push(finding("blocks", about, message, "Set both of its fields to Retain."));
  }
  const revision = revisionOf(set);
  if (pods.some(({ pod }) => labelsOf(pod.metadata)["controller-revision-hash"] !== revision)) {
    const message = `Not all pods run the current template of ${set.metadata.name}`;
    findings.push(finding("blocks", "Rollout", message, "Complete its rollout first."));
  }
  if (missingPermissions.length > 0) {
    findings.push(
      finding("blocks", "Rights", `Missing permissions: ${missingPermissions.join(", ")}`),
    );
  }
  return findings;
}

/** The user may have applied the printed Ensemble, perhaps with changes. */
function findNameConflicts({ set, name, nameConflicts, objects }: Survey): KubeObject[] {
  const ensemble = nameConflicts.find(({ kind }) => kind === "Ensemble");
  const isPrinted = ensemble !== undefined && annotationsOf(ensemble)[ADOPTS] === set.metadata.uid;
  if (isPrinted && !readEnsembleState(ensemble).takesOver) return [];
  return [...nameConflicts, ...objects.filter((one) => isClaimOf(name, one))];
}
