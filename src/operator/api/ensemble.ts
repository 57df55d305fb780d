/**
 * The `Ensemble` object of API `ensemble.dev/v1`: the state that a user wants, and the observed
 * state. The same YAML is applied to Kubernetes and given to `ensemble up`. These are the types of
 * an object that has been validated by the schema in `ensemble-schema.ts`, with defaults filled in.
 * A field that may be absent has no default.
 */
import type { EnsembleSpec } from "./spec-schema.ts";
import type { EnsembleStatus } from "./status-schema.ts";

export const API_VERSION = "ensemble.dev/v1";

/** The kind of the object that describes an ensemble. */
export const ENSEMBLE_KIND = "Ensemble";

declare const CHECKED: unique symbol;

/** A spec whose pass-through fields have their declared types. Only the parser makes one. */
export type CheckedSpec = EnsembleSpec & { readonly [CHECKED]: true };

/** One coordination service of several members. */
export interface Ensemble {
  readonly apiVersion: typeof API_VERSION;
  readonly kind: typeof ENSEMBLE_KIND;
  readonly metadata: EnsembleMetadata;
  readonly spec: CheckedSpec;
  /** The status that the operator wrote last; null if it has written none. */
  readonly status: EnsembleStatus | null;
}

/** The metadata that identifies an ensemble. */
export interface EnsembleMetadata {
  readonly name: string;
  /** @default "default" */
  readonly namespace: string;
}
