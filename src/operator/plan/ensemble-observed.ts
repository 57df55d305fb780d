/**
 * The input of the planner of whole ensembles: the operator's records, the state of pods and
 * volumes from the API server, and the members' reports. Any of it may be slightly out of date, so
 * actions name what they were decided on.
 *
 * Members are identified by their server ids. The pod with ordinal n has the id n + 1 in the set of
 * members, and n + 101 in the set of observers. A pod of the first set gets its vote when it joins
 * the committed membership, not when it starts. Its ordinals begin after the ids of imported
 * servers.
 */
import type { DataRoom } from "../../health/index.ts";
import type { ReasonOf } from "../api/conditions.ts";
import type { CopySource } from "../desired/member-orders.ts";
import type { EnsembleAction } from "./ensemble-action.ts";
import type { Component, ImportedServer, Recorded, Renewal } from "./ensemble-recorded.ts";
import type { ObservedCertificates, ReportedTls } from "./tls-observed.ts";
import type { SessionKeyIds } from "../../wire/index.ts";

/** The result of reading the ensemble that will be imported. */
export type ImportReading =
  | { readonly kind: "servers"; readonly servers: readonly ImportedServer[] }
  /** The ensemble cannot be imported in its present state. */
  | { readonly kind: "problem"; readonly reason: ReasonOf<"Imported">; readonly message: string };

/** The objects that the operator creates for the members, apart from pods and volumes. */
export interface ObservedChildren {
  /** Whether all exist and match the spec, apart from `sizes` and `isFounding`. */
  readonly isCurrent: boolean;
  /** Whether a new pod would find the current members and recovery orders. @default false */
  readonly hasCurrentOrders?: boolean;
  /** Whether the StatefulSet controller has seen the latest generation, so that pods follow it. */
  readonly isSettled: boolean;
  /** Whether the members' settings allow founders to form an ensemble from empty volumes. */
  readonly isFounding: boolean;
  /** The size of each StatefulSet; null if it does not exist. Without pods it need not exist. */
  readonly sizes: { readonly members: number | null; readonly observers: number | null };
  /** The StatefulSets that create smaller volumes than wanted. An update cannot change that. */
  readonly outgrown: readonly Component[];
  /** The same for those that give claims another class or other metadata. @default none */
  readonly staleTemplates?: readonly Component[];
}

/** The committed membership of the ensemble. */
export interface Membership {
  /** The configuration's version. A reconfiguration applies only if it is still the same. */
  readonly version: bigint;
  readonly voters: readonly number[];
  readonly observers: readonly number[];
  /** The client ports of members by id, as far as their `server.N` lines name them. */
  readonly clientPorts?: ReadonlyMap<number, number>;
}

/** The reason why a pod does not run, according to its status. */
export type PodProblem =
  | "unschedulable"
  | "imageUnavailable"
  /** The member exited because its volume has the data of another ensemble. */
  | "foreignVolume"
  | "crashLooping";

export interface ObservedPod {
  readonly uid: string;
  /** Terminating from the request to delete the pod until it is gone. */
  readonly state: "pending" | "running" | "terminating";
  /** Whether no Ensemble owns the pod, so that it runs until somebody ends it. @default false */
  readonly isOrphan?: boolean;
  /** Whether it matches what the StatefulSet would create now. */
  readonly isCurrent: boolean;
  /** True if it mounts the Secret with the certificates. */
  readonly hasCertificates?: boolean;
  /** True if its member tells the others the pod's uid, so that they can fence it. */
  readonly canBeFenced?: boolean;
  /** True if it was force-deleted, and only a finalizer keeps it. */
  readonly isAbandoned?: boolean;
  /** True if a claim that it needs does not exist. */
  readonly lacksClaim?: boolean;
  /** Its age while it has no node; absent if an earlier pod may have used its new claims. */
  readonly unplacedForMs?: number | undefined;
  /** Whether Kubernetes sends clients to it, or would do so without `containerTrouble`. */
  readonly isReady: boolean;
  /** Restarts of its container. */
  readonly restarts: number;
  readonly trouble: PodProblem | null;
  /** That of a sidecar or an init container. It is `trouble` too if the member cannot start. */
  readonly containerTrouble?: PodProblem | undefined;
  /** True if it has sidecars, and has not been ready for long. */
  readonly isSettling?: boolean | undefined;
  /** Present if its member has refused a volume that was made for another `Ensemble`. */
  readonly copiedFrom?: CopySource | undefined;
  /** True while a backup tool writes the files of its volume. */
  readonly isBeingFilled?: boolean;
}

/** How a volume compares with the wanted size. */
export type ClaimGrowth =
  /** The volume is large enough, or does not exist yet. */
  | "none"
  /** The claim requests less than is wanted. */
  | "short"
  /** The claim requests less, and the API server has refused a larger request. */
  | "refused"
  /** The claim requests enough, but the volume or its file system is still smaller. */
  | "underway"
  /** The file system has not grown while mounted, but would grow if it were mounted again. */
  | "awaitsRestart"
  /** The attempt to enlarge the volume or its file system has failed. */
  | "failed";

/** A volume claim of a member as it is now. */
export interface ObservedClaim {
  readonly name: string;
  readonly uid: string;
  /** Lost: its volume is permanently gone. Terminating: it was deleted, but a pod still uses it. */
  readonly state: "pending" | "bound" | "lost" | "terminating";
  /** The ensemble whose data the volume has, as marked on the claim; null without a mark. */
  readonly ensembleUid: string | null;
  /** The last renewal, as marked on the claim; null without a mark. Absent outside Kubernetes. */
  readonly renewal?: Renewal | null;
  /** Whether its marks describe another `Ensemble`, or none. @default false */
  readonly hasStaleMarks?: boolean;
  readonly growth: ClaimGrowth;
  /** The storage class of its volume, if the spec names another one. */
  readonly otherClass?: string | undefined;
  /** True if it was never bound, and a new claim may get another class. */
  readonly isObsolete?: boolean;
  /** True if the user has asked to move the member, which gives up this volume. */
  readonly isToMove?: boolean;
  /** True if its volume would outlive it; absent if the operator cannot bring that about. */
  readonly isKept?: boolean | undefined;
  /** True if it has the volume that was kept for an earlier claim, until that is released. */
  readonly isRolledBack?: boolean;
  /** The id of the ensemble's first voting member, also marked there; 1 unless it was imported. */
  readonly firstSid: number;
}

/** A problem with a member's disk, as the member reports it. */
export type DiskProblem =
  /** The disk has the data of another ensemble. */
  | "foreign"
  /** The data was lost. The member has no vote until it has all data again. */
  | "incomplete"
  /** The data is corrupt and was set aside. */
  | "quarantined";

/** The settings that a member received last, as it reports them. */
export interface ReportedSettings {
  readonly digest: string;
  /** Whether some of them take effect only at its next start. */
  readonly awaitsRestart: boolean;
  /** The hashes of the operator's digests in force. Absent in 0.6.0, which cannot reload them. */
  readonly operatorDigests?: readonly string[] | undefined;
}

/** The archived data on a member's volume, as it reports it. */
export interface ReportedStaging {
  /** The identity in the order that it follows. */
  readonly ensembleUid: string;
  readonly isWhole: boolean;
  /** Why its last attempt to get the data has failed. */
  readonly problem: string | null;
}

export interface ReportedLoad {
  /** The clients whose sessions can move to another member. */
  readonly clients: number;
  readonly uptimeMs: number;
  /** The time since it last shed clients; null if it never has. */
  readonly shedAgoMs: number | null;
}

/** A member's report about itself. Imported servers and starting members lack optional fields. */
export interface ObservedReport {
  /** `none` while it serves nobody; `learner` until it has become a follower or an observer. */
  readonly role: "leader" | "follower" | "observer" | "learner" | "none";
  /** The zxid of the last transaction that it has applied. */
  readonly zxid: bigint;
  /** The epoch that it takes part in. */
  readonly epoch: number;
  /** Number of transactions that it is behind the leader; null if unknown. */
  readonly lag: number | null;
  /** Version of the committed configuration that it knows. */
  readonly configVersion: bigint;
  /** The voters as far as it knows; null if it does not report them. */
  readonly voters: readonly number[] | null;
  /** Whether it has everything that the leader had when it joined, and serves. */
  readonly isSynced: boolean;
  /** The ensemble that its volume belongs to; null if it does not report one. */
  readonly ensembleUid: string | null;
  readonly diskProblem: DiskProblem | null;
  /** One of `VOLUME_STATES`. */
  readonly volumeState?: string | undefined;
  readonly settings?: ReportedSettings | undefined;
  readonly tls?: ReportedTls | undefined;
  /** On a leader: the ids of all servers that are in sync with it, also of non-members. */
  readonly learners?: readonly number[];
  /** Whether it listens for clients outside the cluster. */
  readonly hasExternalPort?: boolean | undefined;
  /** Its step of SASL between the members. @default 0 */
  readonly saslStep?: number | undefined;
  /** The ids of the keys that its disk needs. @default none */
  readonly diskKeys?: readonly string[] | undefined;
  readonly sessionKeys?: SessionKeyIds | undefined;
  readonly load?: ReportedLoad | undefined;
  /** The uids of the pods that it has fenced. */
  readonly fenced?: readonly string[] | undefined;
  /** Whether it refuses the writes of clients whenever it leads. Absent in 0.6.0, which cannot. */
  readonly areWritesStopped?: boolean | undefined;
  /** On a leader that refuses them: a transaction after which none has succeeded. */
  readonly finalZxid?: bigint | undefined;
  /** Null if it stages nothing. */
  readonly staged?: ReportedStaging | null | undefined;
  /** Only a leader reports it. */
  readonly dataRoom?: DataRoom | undefined;
  /** No step depends on them. Absent without tenancy. */
  readonly tenants?: readonly ReportedTenant[] | undefined;
  /** Only for the status; no step depends on it. */
  readonly alerts?: readonly ReportedAlert[] | undefined;
}

/** A tenant that a member has loaded. */
export interface ReportedTenant {
  readonly name: string;
  readonly revision: string | null;
  readonly state: "Pending" | "PathTaken" | "Adopting" | "Ready";
  /** Whether the data marks its subtree as a move's copy. A closed one is also `PathTaken`. */
  readonly isCopy?: boolean;
  readonly znodes: number;
  readonly bytes: number;
  /** The connections that only its previous password admits. */
  readonly outdatedConnections: number;
}

/** An alert that is firing on a member. */
export interface ReportedAlert {
  readonly alert: string;
  readonly isFault: boolean;
}

/** The node of a member's pod. While the pod has none, the node that had its volume last. */
export interface ObservedNode {
  readonly name: string;
  /** Lost: it is not ready, or gone. Unknown: the operator cannot read it. */
  readonly state: "ready" | "lost" | "unknown";
  /** How long the member has been waiting for the lost node; 0 in the other states. */
  readonly lostForMs: number;
  /** Null if the node has no zone, or that is unknown. */
  readonly zone: string | null;
  /** The uid of the member's last pod there; null if unknown. */
  readonly podUid: string | null;
}

/** The volumes that a member had before its claims were deleted. */
export interface FormerVolumes {
  readonly isNodeReady: boolean;
  /** True if they are bound to a node or a zone, unlike those of a shared file system. */
  readonly isPinned?: boolean;
  /** True if the member's next claims get them. */
  readonly isRecalled: boolean;
  /** True if the member may have acknowledged writes on later volumes. */
  readonly isOutdated: boolean;
}

/** A pod that finds out whether a node can run a member. */
export interface ObservedProbe {
  /** The constraints that it tests; empty if the spec has changed since. */
  readonly question: string;
  readonly hasRun: boolean;
  /** Why it has not run, according to Kubernetes; null if unknown. */
  readonly problem: string | null;
}

export interface ObservedMember {
  readonly sid: number;
  readonly pod: ObservedPod | null;
  /** Its volume claims, those for data first. */
  readonly claims: readonly ObservedClaim[];
  /** Absent if it has none, and outside Kubernetes. */
  readonly node?: ObservedNode | undefined;
  /** The kinds of domain that its volumes can leave; known only while a majority shares one. */
  readonly canLeave?: readonly ("node" | "zone")[] | undefined;
  readonly former?: FormerVolumes | undefined;
  readonly probe?: ObservedProbe | undefined;
  /** Null if it did not answer, or has an `oldRelease`. */
  readonly report: ObservedReport | null;
  /** Its release, if that is older than the previous one. */
  readonly oldRelease?: string | undefined;
  /** The zxid of the last transaction that it was known to have, if that was recorded. */
  readonly lastZxid?: bigint | undefined;
  /** The digest of the settings that it must have; absent if unknown. */
  readonly settingsDigest?: string | undefined;
}

/** A claim that was made from existing data. It may lack the labels of the ensemble. */
export interface ClonedClaim {
  readonly name: string;
  readonly sid: number;
  /** True if the only sign of data is that a user has chosen its volume. */
  readonly mayBeEmpty: boolean;
}

/** What archives need of an ensemble that is hibernated or deleted. */
export interface Stopping {
  /** Its last transaction; null if no leader has named it. */
  readonly zxid: bigint | null;
  /** Whether all voters refused later writes. */
  readonly isFinal: boolean;
}

export interface EnsembleObserved {
  readonly recorded: Recorded;
  readonly children: ObservedChildren;
  /** The membership that the leader reports after asking a quorum; null if no quorum answers. */
  readonly committed: Membership | null;
  /**
   * Every member that has a pod, a claim or a place in the membership, by ascending id. Imported
   * servers have neither pod nor claim.
   */
  readonly members: readonly ObservedMember[];
  /** Whether no quorum has served for longer than a restart of all members takes. @default false */
  readonly isDownForLong?: boolean;
  /** Whether imported servers have stayed away for long, and members may restart. @default false */
  readonly isPastImport?: boolean;
  /** As it was recorded last. @default null */
  readonly stopping?: Stopping | null;
  /** The time without progress towards the latest spec. @default 0 */
  readonly waitedMs?: number;
  /** Leadership transfers that failed in a row under the present leader. */
  readonly failedHandOvers: number;
  /** The moves that the operator has asked for by itself. @default 0 */
  readonly ownMoves?: number;
  /** Whether a voter was restarted lately to spread the voters. @default false */
  readonly hasJustSpread?: boolean;
  /** Whether an action cannot be taken now, usually because it has just failed. @default none */
  readonly isBlocked?: (action: EnsembleAction) => boolean;
  /** What can be imported; null once anything was created, or if no import is requested. */
  readonly importable: ImportReading | null;
  /** Absent if the ensemble neither has TLS nor will get it. */
  readonly certificates?: ObservedCertificates | undefined;
  /** Why members could not start with the Secrets and files of the spec. @default none */
  readonly fileProblems?: readonly string[];
  /** The other ensembles that claims and settings were written for. @default none */
  readonly copiedFrom?: readonly CopySource[];
  /** Known only until a phase is recorded. @default none */
  readonly clonedClaims?: readonly ClonedClaim[];
}
