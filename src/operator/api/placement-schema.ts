/** The schema of `spec.placement`: how members spread, and what happens when a node is lost. */
import { choice, flag, whole } from "./fields.ts";

/** Longer than most nodes take to restart. */
export const REPLACE_AFTER_SECONDS = 600;

/** `spec.placement`. It has no defaults, because they depend on the age of the object. */
export const PLACEMENT_SCHEMA = choice("Members, and the nodes that they run on.", {
  spreadOverZones: flag(
    "Whether voters prefer different zones. Unless set, they do if status.placementDefaults " +
      "is true. With false, the condition FaultTolerant ignores zones.",
  ),
  replaceLostMembers: flag(
    "Whether a member on a lost node gets a new pod and a new volume. Unless set, it does if " +
      "replaceAfterSeconds is set, or status.placementDefaults is true.",
  ),
  replaceAfterSeconds: whole(
    `Seconds for which a node must be lost before that; ${REPLACE_AFTER_SECONDS} unless set.`,
    [10, 604_800],
  ),
  allowMajorityInOnePlace: flag(
    "Whether a lost voter may be replaced on a node or in a zone that the quorum then depends " +
      "on. Unless set, it waits for other room.",
  ),
});
