/**
 * Builds all objects that an ensemble must have around its pods, for one set of decisions. Without
 * a quorum nobody knows the members, so the last list that was written stays in force.
 */
import { templateOf, type KubeObject, type Manifest } from "../../../kube/index.ts";
import type { Ensemble } from "../../api/index.ts";
import { replaceAfterSecondsOf } from "../../api/placement.ts";
import { buildAliases } from "../../desired/aliases.ts";
import { buildEgressPolicies } from "../../desired/egress-policies.ts";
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
import { exposesPodUid } from "../../desired/placement.ts";
import { BUDGET_VOTERS_MIN } from "../../desired/pod-disruption-budget.ts";
import { LOCAL_VOLUMES, type PodOptions } from "../../desired/pod-template.ts";
import { buildBundle } from "../../desired/tls.ts";
import { operatorDigest } from "../../members/operator-digest.ts";
import { hashOf } from "../../objects/applied-children.ts";
import type {
  ImportedServer,
  Membership,
  RecordedRecovery,
  Sizes,
} from "../../plan/ensemble-observed.ts";
import { componentOf } from "../../plan/ensemble-view.ts";
import { isCopy } from "../../plan/record.ts";
import { memberContainerOf } from "../observe/observe-pods.ts";
import { claimTemplatesOf } from "./volumes.ts";

/** The existing StatefulSets. */
export interface LiveSets {
  readonly members: KubeObject | undefined;
  readonly observers: KubeObject | undefined;
}

/** The decisions that determine the children, apart from the spec. */
export interface ChildDecisions {
  readonly ensembleUid: string;
  readonly adminPassword: string;
  readonly startupDigest: string | undefined;
  /** The image of members, unless the spec names one. */
  readonly defaultImage: string;
  readonly sizes: Sizes;
  /** Members that may form the ensemble; null if nobody may. */
  readonly founders: readonly number[] | null;
  /** The committed membership; null if no quorum answers. */
  readonly committed: Membership | null;
  /** The port at which members listen for clients. */
  readonly clientPort: number;
  /** The last recovery from the loss of a quorum, and whether it is still in progress. */
  readonly recovery: RecordedRecovery | null;
  readonly isRecovering: boolean;
  /** The archived data that voters must stage; null if there is none. */
  readonly staging: StagingOrder | null;
  /** Servers of another ensemble that may be members while it is imported. */
  readonly imported: readonly ImportedServer[];
  /** Ids of all pods that must exist. Some may not be in the membership yet. */
  readonly sids: readonly number[];
  /** The CAs that clients must trust, in PEM; absent without TLS. */
  readonly clientCas?: string | undefined;
  /** The existing children, if any. */
  readonly live: {
    readonly configMap: KubeObject | undefined;
    readonly budget: KubeObject | undefined;
    readonly sets: LiveSets;
  };
}

/** Returns the children that every cluster supports, in the order in which they are applied. */
export function buildChildren(owner: Owner, decisions: ChildDecisions): Manifest[] {
  const { ensemble } = owner;
  const { ensembleUid, adminPassword, clientPort, recovery, sizes, startupDigest } = decisions;
  const settings = renderMemberSettings(ensemble, {
    ensembleUid,
    operatorDigest: operatorDigest(adminPassword),
  });
  const pods = {
    image: imageOf(ensemble, decisions.defaultImage),
    args: recovery === null ? ["member"] : ["member", "--recovery", ensembleUid],
    configMapName: configMapName(ensemble),
    // The password is a salt: those who can read pods must not be able to guess a Secret.
    configHash:
      settings.restartHash + (startupDigest ? hashOf([adminPassword, startupDigest]) : ""),
    clientPort,
  };
  const { founders, clientCas } = decisions;
  const members = rolesOf(decisions);
  const importedLines = importedLinesOf(decisions);
  const configMap = buildConfigMap(owner, {
    settings,
    members,
    clientPort,
    importedLines,
    founders,
    recovery: orderOf(decisions),
    staging: decisions.staging,
    switchEpoch: decisions.isRecovering ? recovery?.staged?.epoch : undefined,
  });
  const children: (object | null)[] = [
    ...buildServices(owner, clientPort),
    ...buildAliases(owner),
    buildServiceAccount(owner),
    members.size > 0 ? configMap : withLiveMembers(configMap, decisions.live.configMap),
    clientCas === undefined ? null : buildBundle(owner, clientCas),
    buildNetworkPolicy(owner),
    ...buildEgressPolicies(owner),
    buildDashboardMap(owner),
    buildBudget(owner, decisions),
    buildStatefulSet(owner, {
      ...pods,
      component: "member",
      replicas: sizes.members,
      ...laterParts(ensemble, decisions.live.sets.members, pods.image),
      ...claimTemplatesOf(decisions.live.sets.members),
    }),
    buildStatefulSet(owner, {
      ...pods,
      component: "observer",
      replicas: sizes.observers,
      ...laterParts(ensemble, decisions.live.sets.observers, pods.image),
      ...claimTemplatesOf(decisions.live.sets.observers),
    }),
  ];
  return children.filter((child) => child !== null).map((child) => child as Manifest);
}

/**
 * Returns the parts of a StatefulSet's template that 0.1.0 lacked. Pods are not replaced
 * just for them: they are added together with the next image, or when they are needed.
 */
function laterParts(
  ensemble: Ensemble,
  set: KubeObject | undefined,
  image: string,
): Pick<PodOptions, "releasesNodes" | "exposesPodUid" | "startupPath"> {
  const template = templateOf(set);
  const container = memberContainerOf(template);
  if (container?.image !== image) return {};
  return {
    startupPath: container.startupProbe?.httpGet?.path === "/startupz" ? "/startupz" : undefined,
    releasesNodes: LOCAL_VOLUMES in (template.metadata?.annotations ?? {}),
    exposesPodUid: exposesPodUid(container) || replaceAfterSecondsOf(ensemble) !== null,
  };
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

/** Returns the full reference of the members' image. */
export function imageOf({ spec }: Ensemble, defaultImage: string): string {
  const { repository, digest } = spec.image;
  if (repository === undefined && spec.version === undefined) return defaultImage;
  const name = repository ?? defaultImage.replace(/(?::[^/:@]+)?(?:@[^]*|$)/u, "");
  const tag = spec.version ?? (tagOf(defaultImage) || "latest");
  return `${name}:${tag}${digest === undefined ? "" : `@${digest}`}`;
}

/** Returns the tag of an image reference; empty if it has none. */
export function tagOf(image: string): string {
  return /:([^/:@]+)(?:@|$)/u.exec(image)?.[1] ?? "";
}

/** Returns the members' roles by id; empty if the members are unknown. */
function rolesOf(decisions: ChildDecisions): Map<number, MemberRole> {
  const { committed, founders, sids, imported, isRecovering, recovery } = decisions;
  const roles = new Map<number, MemberRole>();
  if (isRecovering && recovery !== null) {
    for (const sid of [...recovery.others.map((other) => other.sid), ...sids]) {
      roles.set(sid, "observer");
    }
    const voters = isCopy(recovery)
      ? sids.filter((sid) => componentOf(sid) === "members")
      : (recovery.staged?.voters ?? []);
    for (const sid of voters.length > 0 ? voters : [recovery.survivor])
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
function orderOf({ isRecovering, recovery }: ChildDecisions): RecoveryOrder | null {
  if (recovery === null) return null;
  const { survivor: sid, lostUid, zxid, source, earlierUids } = recovery;
  const survivor = { sid, zxid, ...(source === undefined ? {} : { source }) };
  const uids = { lostUid, ...(earlierUids === undefined ? {} : { earlierUids }) };
  if (isCopy(recovery)) return { ...uids, survivor: null, isCopy: isRecovering };
  return { ...uids, survivor: isRecovering && recovery.staged === undefined ? survivor : null };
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
