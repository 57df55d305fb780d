/**
 * Builds all objects that an ensemble must have around its pods, for one set of decisions. Without
 * a quorum nobody knows the members, so the last list that was written stays in force.
 */
import { templateOf, type KubeObject, type Manifest } from "../../../kube/index.ts";
import type { Ensemble } from "../../api/index.ts";
import { buildAliases } from "../../desired/aliases.ts";
import { verdictAddress } from "../../desired/backup-children.ts";
import { buildEgressPolicies } from "../../desired/egress-policies.ts";
import type { ExternalState } from "../../desired/external.ts";
import {
  buildConfigMap,
  buildDashboardMap,
  buildNetworkPolicy,
  buildPodDisruptionBudget,
  buildPrometheusRule,
  buildServiceAccount,
  buildServiceMonitor,
  buildServices,
  buildStatefulSet,
  configMapName,
  renderMemberSettings,
} from "../../desired/index.ts";
import type { Owner, RecoveryOrder, StagingOrder } from "../../desired/index.ts";
import type { MemberRole } from "../../desired/member-names.ts";
import type { Installation } from "../../desired/network-policy.ts";
import { BUDGET_VOTERS_MIN } from "../../desired/pod-disruption-budget.ts";
import { RESTARTED_AT } from "../../desired/pod-template.ts";
import { buildBundle } from "../../desired/tls.ts";
import { tagOf } from "../../image-tags.ts";
import { identityOf, type OperatorPasswords } from "../../members/operator-digest.ts";
import { hashOf } from "../../objects/applied-children.ts";
import { annotationsOf } from "../../objects/cluster-reader.ts";
import type { Membership } from "../../plan/ensemble-observed.ts";
import type {
  Component,
  ImportedServer,
  RecordedRecovery,
  Sizes,
} from "../../plan/ensemble-recorded.ts";
import { componentOf } from "../../plan/ensemble-view.ts";
import { lostUidOf, survivorOf } from "../../plan/record.ts";
import { defaultImageOf } from "../../plan/upgrade.ts";
import { claimTemplatesOf } from "./volumes.ts";

/** The existing StatefulSets. */
export interface LiveSets {
  readonly members: KubeObject | undefined;
  readonly observers: KubeObject | undefined;
}

/** The decisions that determine the children, apart from the spec. */
export interface ChildDecisions {
  readonly ensembleUid: string;
  readonly passwords: OperatorPasswords;
  readonly startupDigest: string | undefined;
  /** The image of members, unless the spec names one. */
  readonly defaultImage: string;
  readonly installation: Installation;
  readonly sizes: Sizes;
  /** Members that may form the ensemble; null if nobody may. */
  readonly founders: readonly number[] | null;
  /** The committed membership; null if no quorum answers. */
  readonly committed: Membership | null;
  /** The port at which members listen for clients. */
  readonly clientPort: number;
  readonly external: ExternalState;
  /** The last recovery from the loss of a quorum, and whether it is still in progress. */
  readonly recovery: RecordedRecovery | null;
  readonly isRecovering: boolean;
  readonly firstSid: number;
  /** The archived data that voters must stage; null if there is none. */
  readonly staging: StagingOrder | null;
  /** Servers of another ensemble that may be members while it is imported. */
  readonly imported: readonly ImportedServer[];
  /** Imported servers that may still serve clients, also after they have left the membership. */
  readonly expected: readonly ImportedServer[];
  /** Ids of all pods that must exist. Some may not be in the membership yet. */
  readonly sids: readonly number[];
  /** The CAs that clients must trust, in PEM; absent without TLS. */
  readonly clientCas?: string | undefined;
  /** The existing children, if any. */
  readonly live: {
    readonly configMap: KubeObject | undefined;
    readonly budget: KubeObject | undefined;
    readonly sets: LiveSets;
    readonly pods: ReadonlyMap<number, KubeObject>;
  };
}

/** Returns the children that every cluster supports, in the order in which they are applied. */
export function buildChildren(owner: Owner, decisions: ChildDecisions): Manifest[] {
  const { ensemble } = owner;
  const { ensembleUid, passwords, clientPort, recovery, sizes, startupDigest } = decisions;
  const identity = identityOf(ensembleUid, passwords);
  const settings = renderMemberSettings(ensemble, identity, decisions.external);
  const pods = {
    image: imageOf(ensemble, decisions.defaultImage),
    args: recovery === null ? ["member"] : ["member", "--recovery", ensembleUid],
    configMapName: configMapName(ensemble),
    // The password is a salt: those who can read pods must not be able to guess a Secret.
    configHash:
      settings.restartHash + (startupDigest ? hashOf([passwords.first, startupDigest]) : ""),
    clientPort,
  };
  const { founders, clientCas } = decisions;
  const members = rolesOf(decisions);
  const importedLines = importedLinesOf(decisions);
  const isSwitching = decisions.isRecovering && recovery?.operation === "stagedRestore";
  const configMap = buildConfigMap(owner, {
    settings,
    members,
    clientPort,
    importedLines,
    expectedLines: decisions.expected.map(({ line }) => line),
    founders,
    recovery: orderOf(decisions),
    staging: decisions.staging,
    switchEpoch: isSwitching ? recovery.staged.epoch : undefined,
    verdict: founders && ensemble.spec.bootstrap.restore && verdictAddress(ensemble),
  });
  const children: (object | null)[] = [
    ...buildServices(owner, clientPort, decisions.external.isListening),
    ...buildAliases(owner),
    buildServiceAccount(owner),
    members.size > 0 ? configMap : withLiveMembers(configMap, decisions.live.configMap),
    clientCas === undefined ? null : buildBundle(owner, clientCas),
    buildNetworkPolicy(owner, decisions.installation),
    ...buildEgressPolicies(owner),
    buildDashboardMap(owner),
    buildBudget(owner, decisions),
    buildStatefulSet(owner, {
      ...pods,
      component: "member",
      replicas: sizes.members,
      ...claimTemplatesOf(decisions.live.sets.members),
      restartedAt: restartedAtOf("members", decisions.live),
    }),
    buildStatefulSet(owner, {
      ...pods,
      component: "observer",
      replicas: sizes.observers,
      ...claimTemplatesOf(decisions.live.sets.observers),
      restartedAt: restartedAtOf("observers", decisions.live),
    }),
  ];
  return children.filter((child) => child !== null).map((child) => child as Manifest);
}

/** A StatefulSet that is recreated must keep the last rollout restart, or its pods are outdated. */
function restartedAtOf(component: Component, { sets, pods }: ChildDecisions["live"]) {
  const set = sets[component];
  if (set !== undefined) return templateOf(set).metadata?.annotations?.[RESTARTED_AT];
  const own = [...pods].filter(([sid]) => componentOf(sid) === component);
  const times = own.flatMap(([, pod]) => annotationsOf(pod)[RESTARTED_AT] ?? []);
  return times.sort((left, right) => Date.parse(right) - Date.parse(left))[0];
}

/** Returns the objects for the Prometheus operator. */
export function buildMonitoring(owner: Owner): Manifest[] {
  const objects: (object | null)[] = [buildServiceMonitor(owner), buildPrometheusRule(owner)];
  return objects.filter((object) => object !== null).map((object) => object as Manifest);
}

/** Whether a ConfigMap allows founders to form an ensemble. */
export function isFoundingMap(configMap: KubeObject | undefined): boolean {
  return dataOf(configMap)["founders"] !== undefined;
}

/** Whether a ConfigMap allows imported servers to follow the members. */
export function expectsImported(configMap: KubeObject | undefined): boolean {
  return dataOf(configMap)["imported"] !== undefined;
}

/** Returns the full reference of the members' image. A new default waits for its upgrade. */
export function imageOf(ensemble: Ensemble, ofOperator: string): string {
  return resolveImage(ensemble.spec, defaultImageOf(ensemble, ofOperator));
}

export function resolveImage(spec: Ensemble["spec"], defaultImage: string): string {
  const { repository, digest } = spec.image;
  if (repository === undefined && spec.version === undefined) return defaultImage;
  const name = repository ?? defaultImage.replace(/(?::[^/:@]+)?(?:@[^]*|$)/u, "");
  const tag = spec.version ?? (tagOf(defaultImage) || "latest");
  return `${name}:${tag}${digest === undefined ? "" : `@${digest}`}`;
}

/** Returns the members' roles by id; empty if the members are unknown. */
function rolesOf(decisions: ChildDecisions): Map<number, MemberRole> {
  const { committed, founders, sids, imported, isRecovering, recovery } = decisions;
  const roles = new Map<number, MemberRole>();
  if (isRecovering && recovery !== null) {
    const others = "others" in recovery ? recovery.others : [];
    for (const sid of [...others.map((other) => other.sid), ...sids]) roles.set(sid, "observer");
    const copied = sids.filter(
      (sid) => recovery.operation === "copy" && componentOf(sid) === "members",
    );
    const voters = recovery.operation === "stagedRestore" ? recovery.staged.voters : copied;
    for (const sid of voters.length > 0 ? voters : [survivorOf(recovery, decisions.firstSid)])
      roles.set(sid, "participant");
    return roles;
  }
  if (committed === null) {
    for (const sid of founders ?? []) roles.set(sid, "participant");
    if (isFirstOfImport(decisions)) for (const sid of sids) roles.set(sid, "observer");
    return roles;
  }
  for (const sid of [...sids, ...committed.observers]) roles.set(sid, "observer");
  for (const sid of committed.voters) roles.set(sid, "participant");
  for (const { sid } of imported) roles.delete(sid);
  return roles;
}

/**
 * Returns the order that members follow after a recovery. The survivor continues only once: if its
 * old volume is restored later, it is as outdated as any other.
 */
function orderOf({ isRecovering, recovery, firstSid }: ChildDecisions): RecoveryOrder | null {
  if (recovery === null) return null;
  const { earlierUids } = recovery;
  const order = {
    lostUid: lostUidOf(recovery),
    ...(earlierUids && { earlierUids }),
    survivor: null,
  };
  if (recovery.operation === "copy") return { ...order, isCopy: isRecovering };
  if (!isRecovering || recovery.operation === "stagedRestore") return order;
  // The data of a bootstrap changes until its member has started, and a new order would stop it.
  const zxid = recovery.operation === "bootstrap" ? 0n : recovery.zxid;
  const source = "source" in recovery && { source: recovery.source };
  return { ...order, survivor: { sid: survivorOf(recovery, firstSid), zxid, ...source } };
}

/** Whether the membership is only known from the start of the import. */
function isFirstOfImport({ imported, live }: ChildDecisions): boolean {
  return imported.length > 0 && live.configMap === undefined;
}

/** Returns the lines of imported servers that have not left. */
function importedLinesOf(decisions: ChildDecisions): string[] {
  const { committed, imported } = decisions;
  if (committed === null) {
    return isFirstOfImport(decisions) ? imported.map(({ line }) => line) : [];
  }
  const { voters, observers } = committed;
  const staying = imported.filter(({ sid }) => voters.includes(sid) || observers.includes(sid));
  return staying.map(({ line }) => line);
}

function withLiveMembers(configMap: ReturnType<typeof buildConfigMap>, live?: KubeObject): object {
  const members = dataOf(live)["members"] ?? configMap.data["members"];
  return { ...configMap, data: { ...configMap.data, members } };
}

function buildBudget(owner: Owner, decisions: ChildDecisions): object | null {
  const { committed, founders, imported, live, sizes } = decisions;
  // The members will get the votes of the imported servers.
  const voters = imported.length > 0 ? sizes.members : (committed?.voters ?? founders)?.length;
  if (voters !== undefined) return buildPodDisruptionBudget(owner, voters);
  return live.budget === undefined ? null : buildPodDisruptionBudget(owner, BUDGET_VOTERS_MIN);
}

function dataOf(configMap: KubeObject | undefined): Readonly<Record<string, unknown>> {
  return (configMap?.["data"] ?? {}) as Readonly<Record<string, unknown>>;
}
