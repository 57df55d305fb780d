/**
 * The conditions of an ensemble: one table of all conditions and of every reason that each can
 * have. The types are derived from the table, so that code cannot use any other reason. The
 * documentation is generated from it too. A condition states what holds; an event reports what was
 * done.
 */
import { isFuture } from "../../base/index.ts";
import { FEATURE_CONDITIONS, HIBERNATED, PAUSED } from "./feature-conditions.ts";

/** The possible values of a condition's status. */
export type ConditionStatus = "True" | "False" | "Unknown";

interface ReasonRow {
  readonly status: ConditionStatus;
  readonly meaning: string;
}

interface ConditionRow {
  readonly meaning: string;
  readonly reasons: Readonly<Record<string, ReasonRow>>;
}

const FORMING = "The ensemble has not served yet.";
const NOT_OBSERVED = "The operator cannot reach any member, or cannot reconcile the ensemble.";
const AS_PROGRESSING = "As in `Progressing`.";

const TABLE = {
  Ready: {
    meaning:
      "The ensemble matches the spec: its members, their pods and volumes. Every member is " +
      "synchronised.",
    reasons: {
      AsWanted: { status: "True", meaning: "The ensemble matches the spec." },
      Forming: { status: "False", meaning: FORMING },
      Importing: { status: "False", meaning: "Imported servers are still members." },
      NoQuorum: { status: "False", meaning: "The ensemble has no quorum." },
      MembersNotReady: { status: "False", meaning: "A member is missing or not synchronised." },
      MembershipDiffers: {
        status: "False",
        meaning: "Members must still be added, removed or changed.",
      },
      PodsDiffer: { status: "False", meaning: "A pod does not match the spec yet." },
      TlsDiffers: { status: "False", meaning: "TLS is being turned on or off." },
      VolumesDiffer: {
        status: "False",
        meaning: "A volume, or the template for new ones, is smaller than in the spec.",
      },
      Hibernated: { status: "False", meaning: HIBERNATED },
      NotObserved: { status: "Unknown", meaning: NOT_OBSERVED },
    },
  },
  Progressing: {
    meaning: "The operator is changing something.",
    reasons: {
      Forming: { status: "True", meaning: FORMING },
      Restoring: { status: "True", meaning: "The data of a backup is being restored." },
      Importing: { status: "True", meaning: "Members are joining the imported ensemble." },
      Recovering: {
        status: "True",
        meaning:
          "The ensemble is being rebuilt from the survivor named in `spec.recovery`, or from " +
          "copied volumes.",
      },
      Scaling: { status: "True", meaning: "Members are being added or removed, one at a time." },
      Rolling: { status: "True", meaning: "A rolling restart is replacing the pods." },
      Healing: { status: "True", meaning: "A member is being repaired or replaced." },
      Securing: {
        status: "True",
        meaning: "TLS, its certificates or SASL between members is changing.",
      },
      ResizingVolumes: { status: "True", meaning: "Volumes are being expanded." },
      Hibernating: { status: "True", meaning: "Members are being stopped for hibernation." },
      Waking: {
        status: "True",
        meaning: "Members are being started with their existing volumes.",
      },
      Deleting: { status: "True", meaning: "The ensemble is being deleted." },
      AsWanted: { status: "False", meaning: "There is nothing to change." },
      Waiting: {
        status: "False",
        meaning: "Something must change, but no step is safe now; the message has the reason.",
      },
      DeadlineExceeded: {
        status: "False",
        meaning:
          "There was no progress for `spec.progressDeadlineSeconds`. The operator keeps " +
          "trying; the message names the step.",
      },
      NameTaken: {
        status: "False",
        meaning:
          "A name that the members need is taken by an unrelated object. Choose another name " +
          "for the Ensemble, or delete that object.",
      },
      ObjectRefused: {
        status: "False",
        meaning: "Kubernetes rejected an object that the members need; the message has the error.",
      },
      OperatorFails: {
        status: "False",
        meaning: "Reconciling this ensemble has failed for five minutes; see the operator's log.",
      },
      ReleaseUnsupported: {
        status: "False",
        meaning:
          "A member runs a release older than the previous one. The operator changes nothing, " +
          "but can hibernate the ensemble; the message names the members and the way on.",
      },
      RestoreRefused: {
        status: "False",
        meaning:
          "The bootstrap restore must be corrected, or is missing although the store has data.",
      },
      SpecRefused: {
        status: "False",
        meaning: "The spec is invalid. The last accepted spec stays in effect.",
      },
      TooFewClones: {
        status: "False",
        meaning:
          "Some PVCs of a new ensemble are clones or bound by hand, but no majority. Seed the " +
          "others too, or delete these.",
      },
      Paused: { status: "False", meaning: PAUSED },
      Hibernated: { status: "False", meaning: HIBERNATED },
    },
  },
  Stalled: {
    meaning: "Manual intervention is needed. Helm, Flux and Argo CD report this as a failure.",
    reasons: {
      NotStalled: { status: "False", meaning: "The operator can continue." },
      DeadlineExceeded: { status: "True", meaning: AS_PROGRESSING },
      NameTaken: { status: "True", meaning: AS_PROGRESSING },
      ObjectRefused: { status: "True", meaning: AS_PROGRESSING },
      OperatorFails: { status: "True", meaning: AS_PROGRESSING },
      ReleaseUnsupported: { status: "True", meaning: AS_PROGRESSING },
      RestoreRefused: { status: "True", meaning: AS_PROGRESSING },
      SpecRefused: { status: "True", meaning: AS_PROGRESSING },
      TooFewClones: { status: "True", meaning: AS_PROGRESSING },
    },
  },
  Degraded: {
    meaning: "Something is broken. The ensemble may not survive a second failure.",
    reasons: {
      AsExpected: { status: "False", meaning: "No problems detected." },
      Starting: {
        status: "Unknown",
        meaning: "No quorum yet, in the first minute after hibernation or of a restore.",
      },
      QuorumLost: { status: "True", meaning: "The ensemble has lost its quorum." },
      MemberUnavailable: {
        status: "True",
        meaning: "A member is unexpectedly unavailable.",
      },
      NodeLost: {
        status: "True",
        meaning: "A member's node is not ready, or is gone. The message names it.",
      },
      MemberFailing: {
        status: "True",
        meaning: "A member, a sidecar or an init container keeps failing.",
      },
      MemberFault: {
        status: "True",
        meaning:
          "A member is serving, but its data has diverged (now or recently), its disk is " +
          "almost full, or a certificate or revocation list has expired.",
      },
      VolumeLost: { status: "True", meaning: "A member's volume is gone or empty." },
      VolumeForeign: {
        status: "True",
        meaning: "A volume has another ensemble's data, or writes that the leader lacks.",
      },
      PodUnschedulable: { status: "True", meaning: "A pod cannot be scheduled." },
      ImageUnavailable: { status: "True", meaning: "A pod's image cannot be pulled." },
      PodRefused: {
        status: "True",
        meaning:
          "A quota, a policy or a webhook rejected a pod, or its node cannot mount a volume; " +
          "the message has the error.",
      },
      FilesUnusable: {
        status: "True",
        meaning:
          "A Secret, a file or a key that members need to start is missing or invalid. Running " +
          "members keep serving, and the operator does not change them.",
      },
      SecretUnusable: {
        status: "True",
        meaning:
          "A TLS Secret is missing, invalid or has another owner. Members keep their current " +
          "certificates.",
      },
      VolumeGrowthFailed: {
        status: "True",
        meaning: "Volume expansion failed; see the PersistentVolumeClaim.",
      },
      VolumeGrowthRefused: {
        status: "True",
        meaning:
          "Kubernetes rejected the expansion of a claim: its StorageClass does not allow it, " +
          "or a quota is exhausted.",
      },
      NameTaken: {
        status: "True",
        meaning:
          "The name of an optional object, such as a Service or a policy, is taken by an " +
          "unrelated object. The operator still manages the members.",
      },
      ObjectRefused: {
        status: "True",
        meaning:
          "Kubernetes rejected an optional object, such as a Service or a policy; the message " +
          "has the error. The operator still manages the members.",
      },
      NotObserved: { status: "Unknown", meaning: NOT_OBSERVED },
    },
  },
  QuorumAvailable: {
    meaning: "The ensemble has a quorum.",
    reasons: {
      QuorumServes: { status: "True", meaning: "A leader and enough voters are serving." },
      Forming: { status: "False", meaning: FORMING },
      TooFewVoters: { status: "False", meaning: "Fewer voters than a quorum are running." },
      NoLeader: { status: "False", meaning: "Enough voters are running, but there is no leader." },
      Hibernated: { status: "False", meaning: HIBERNATED },
      NotObserved: { status: "Unknown", meaning: NOT_OBSERVED },
    },
  },
  ScaleAllowed: {
    meaning: "A change of `spec.replicas` or `spec.observers` would start now.",
    reasons: {
      QuorumHealthy: {
        status: "True",
        meaning: "Every voter is synchronised, and nothing else is changing.",
      },
      Scaling: { status: "True", meaning: "A change is in progress." },
      Forming: { status: "False", meaning: FORMING },
      NoQuorum: { status: "False", meaning: "Without a quorum the membership cannot change." },
      VotersNotSynced: { status: "False", meaning: "A voter is missing or not synchronised." },
      RollInProgress: { status: "False", meaning: "Pods are being replaced; scaling waits." },
      Paused: { status: "False", meaning: PAUSED },
      Hibernated: { status: "False", meaning: HIBERNATED },
      NotObserved: { status: "Unknown", meaning: NOT_OBSERVED },
    },
  },
  ConfigurationInSync: {
    meaning: "Every member runs with the settings of `spec.config`.",
    reasons: {
      InSync: { status: "True", meaning: "All reachable members report these settings." },
      ConfigurationRefused: {
        status: "False",
        meaning:
          "A setting is unknown, invalid or reserved for the operator. The last valid settings " +
          "apply.",
      },
      RestartPending: { status: "False", meaning: "A member must restart for a setting." },
      ReloadPending: {
        status: "False",
        meaning: "A member has not applied a live setting yet.",
      },
      Forming: { status: "False", meaning: FORMING },
      Hibernated: { status: "False", meaning: HIBERNATED },
      NotObserved: { status: "Unknown", meaning: NOT_OBSERVED },
    },
  },
  ...FEATURE_CONDITIONS,
} as const satisfies Readonly<Record<string, ConditionRow>>;

export type ConditionType = keyof typeof TABLE;

/** Every condition by its type, in the order in which they are shown. */
export const CONDITIONS: Readonly<Record<ConditionType, ConditionRow>> = TABLE;

/** The reasons that a condition can have. */
export type ReasonOf<T extends ConditionType> = Extract<keyof (typeof TABLE)[T]["reasons"], string>;

/** The reason and message of a condition. */
export interface ConditionFact<T extends ConditionType = ConditionType> {
  readonly reason: ReasonOf<T>;
  readonly message: string;
}

/** A condition as it stands in `status.conditions`. */
export interface Condition {
  readonly type: ConditionType;
  readonly status: ConditionStatus;
  /** The `metadata.generation` that the condition describes. */
  readonly observedGeneration: number;
  /** When `status` changed last (RFC 3339, whole seconds). */
  readonly lastTransitionTime: string;
  readonly reason: string;
  readonly message: string;
}

/** The object and the time for which a condition is built. */
export interface ConditionContext {
  /** The `metadata.generation` of the observed object. */
  readonly generation: number;
  /** The current time, RFC 3339 in whole seconds. */
  readonly now: string;
}

/** Builds a condition from one of its reasons, which determines the status. */
export function buildCondition<T extends ConditionType>(
  type: T,
  reason: ReasonOf<T>,
  message: string,
  { generation, now }: ConditionContext,
): Condition {
  const { status } = CONDITIONS[type].reasons[reason]!;
  return {
    type,
    status,
    observedGeneration: generation,
    lastTransitionTime: now,
    reason,
    message: fitMessage(message),
  };
}

/** Messages quote users' text, and Kubernetes rejects a whole status for one that is too long. */
const MESSAGE_LENGTH_MAX = 4096;

/** Returns the message for a condition of any kind, without its middle if it is too long. */
export function fitMessage(message: string): string {
  if (message.length <= MESSAGE_LENGTH_MAX) return message;
  // The end of a message says what to do.
  const end = message.slice(-MESSAGE_LENGTH_MAX / 4);
  return `${message.slice(0, MESSAGE_LENGTH_MAX - end.length - 1)}…${end}`.toWellFormed();
}

/**
 * Returns the conditions to write: `next`, with the old transition time wherever the status has not
 * changed. So a condition that is the same as before does not differ by its time.
 */
export function mergeConditions(
  before: readonly Condition[],
  next: readonly Condition[],
): Condition[] {
  return next.map((condition) => {
    const old = before.find(({ type }) => type === condition.type);
    if (old?.status !== condition.status) return condition;
    const { lastTransitionTime } = old;
    const nowMs = Date.parse(condition.lastTransitionTime);
    if (isFuture(Date.parse(lastTransitionTime), nowMs)) return condition;
    return { ...condition, lastTransitionTime };
  });
}
