/**
 * The record of a move, in an annotation of the old StatefulSet. It has the plan that the user has
 * agreed to, and what is needed to undo it. It changes only if it is still as it was read, so two
 * commands never restart two pods, and never both cancel and take over.
 */
import * as v from "valibot";
import { EnsembleError, isRecord } from "../../../base/index.ts";
import type { KubeObject } from "../../../kube/index.ts";
import { annotationsOf } from "../../objects/cluster-reader.ts";

export const MOVE_RECORD = "ensemble.dev/adoption";

const OBJECT = v.custom<Record<string, unknown>>(isRecord);
const VARIABLES = v.array(v.looseObject({ name: v.string(), value: v.optional(v.string()) }));

const MOVE = v.object({
  stage: v.picklist(["Joining", "TakingOver", "Cancelling", "Done"]),
  setUp: v.string(),
  /** The name and the spec of the Ensemble. */
  name: v.string(),
  spec: OBJECT,
  /** The specs of the NetworkPolicies between old servers and members, by name. */
  policies: v.record(v.string(), OBJECT),
  replicas: v.number(),
  container: v.string(),
  clientPort: v.number(),
  /** What the old servers get. The last value lacks the digest of the login, which ends it. */
  variables: VARIABLES,
  /** The variables of these names, and the strategy, that the StatefulSet had. */
  before: v.object({ variables: VARIABLES, updateStrategy: OBJECT }),
  /** The uid of the last pod that was chosen for a restart. */
  restarting: v.optional(v.string()),
});

export type Move = v.InferOutput<typeof MOVE>;

/** Returns null if no move has begun. @throws EnsembleError if the record is damaged. */
export function readMove(set: KubeObject): Move | null {
  const text = annotationsOf(set)[MOVE_RECORD];
  if (text === undefined) return null;
  try {
    return v.parse(MOVE, JSON.parse(text));
  } catch (cause) {
    const message = `The annotation ${MOVE_RECORD} of ${set.metadata.name} is damaged`;
    throw new EnsembleError("refused", message, { cause });
  }
}
