/**
 * The migration record, in an annotation on the old StatefulSet. It holds the confirmed plan, and
 * what is needed to undo it. Updates are compare-and-swap, so concurrent commands never restart two
 * pods, and never both cancel and take over.
 */
import * as v from "valibot";
import { EnsembleError, isRecord } from "../../../base/index.ts";
import type { KubeObject } from "../../../kube/index.ts";
import { annotationsOf } from "../../objects/cluster-reader.ts";

export const MIGRATION_RECORD = "ensemble.dev/adoption";

const OBJECT = v.custom<Record<string, unknown>>(isRecord);
const VARIABLES = v.array(v.looseObject({ name: v.string(), value: v.optional(v.string()) }));

const MIGRATION = v.object({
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
  /** Environment variables for the old servers. The superuser digest is appended to the last. */
  variables: VARIABLES,
  /** The StatefulSet's original values of these variables, and its update strategy. */
  before: v.object({ variables: VARIABLES, updateStrategy: OBJECT }),
  /** The uid of the last pod that was chosen for a restart. */
  restarting: v.optional(v.string()),
});

export type Migration = v.InferOutput<typeof MIGRATION>;

/** Returns null if no migration has begun. @throws EnsembleError if the record is corrupt. */
export function readMigration(set: KubeObject): Migration | null {
  const text = annotationsOf(set)[MIGRATION_RECORD];
  if (text === undefined) return null;
  try {
    return v.parse(MIGRATION, JSON.parse(text));
  } catch (cause) {
    const message = `The annotation ${MIGRATION_RECORD} of ${set.metadata.name} is corrupt`;
    throw new EnsembleError("refused", message, { cause });
  }
}
