/** Public API of `operator/api/`: the objects that users write, and their schema. */
export { buildCondition, mergeConditions } from "./conditions.ts";
export type { Ensemble } from "./ensemble.ts";
export {
  defaultSpec,
  readAccepted,
  readEnsemble,
  readFields,
  withAcceptedSpec,
} from "./parse-ensemble.ts";
