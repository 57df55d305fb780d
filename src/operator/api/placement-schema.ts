/** The schema of `spec.placement`: how members spread, and what happens when a node is lost. */
import { strictObject, flag, intRange } from "./fields.ts";

/** Longer than most nodes take to restart. */
export const REPLACE_AFTER_SECONDS = 600;

/** `spec.placement`. It has no defaults, because they depend on the age of the object. */
export const PLACEMENT_SCHEMA = strictObject("How members are spread over nodes, and replaced.", {
  spreadOverZones: flag(
    "Whether voters prefer different zones. Defaults to status.placementDefaults. If false, " +
      "the FaultTolerant condition ignores zones.",
  ),
  replaceLostMembers: flag(
    "Whether a member on a lost node gets a new pod and a new volume. Defaults to true if " +
      "replaceAfterSeconds is set, or status.placementDefaults is true.",
  ),
  replaceAfterSeconds: intRange(
    `Seconds from losing a node to replacing its member; ${REPLACE_AFTER_SECONDS} by default.`,
    [10, 604_800],
  ),
  allowMajorityInOnePlace: flag(
    "Whether a lost voter may be replaced even if a node or zone becomes a single point of " +
      "failure. By default, the operator waits for capacity elsewhere.",
  ),
});
