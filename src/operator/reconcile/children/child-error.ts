/** Describes why a child could not be created or changed, and quotes the API server's refusal. */
import { KubeError, type Manifest } from "../../../kube/index.ts";
import { OperatorError } from "../../operator-error.ts";

/** The reason why a child differs from its wanted form. */
export interface ChildError {
  readonly reason: "NameTaken" | "ObjectRefused";
  readonly message: string;
}

/** A failed change to a child, and when to retry it. */
export interface DeferredChild extends ChildError {
  /** The wanted form that failed. A different form is tried at once. */
  readonly wanted: string;
  readonly untilMs: number;
}

/**
 * Errors that say nothing about the child: somebody else was faster, the namespace is being
 * deleted, or the API server is unreachable or busy.
 */
export const TRANSIENT: ReadonlySet<KubeError["code"]> = new Set([
  "CONFLICT",
  "ALREADY_EXISTS",
  "NAMESPACE_TERMINATING",
  "UNREACHABLE",
  "UNAUTHORIZED",
  "TOO_MANY_REQUESTS",
]);

/**
 * Returns the problem that a failure reveals; null if the failure is temporary, because the next
 * reconcile will then find a different state.
 *
 * @throws the error itself if it is no answer about the child.
 */
export function childErrorOf(child: Manifest, error: unknown): ChildError | null {
  if (error instanceof OperatorError && error.code === "NAME_TAKEN") {
    return { reason: "NameTaken", message: error.message };
  }
  if (!(error instanceof KubeError) || error.code === "CANCELLED") throw error;
  if (TRANSIENT.has(error.code)) return null;
  const message = `${nameOf(child)} was rejected: ${error.said}`;
  return { reason: "ObjectRefused", message };
}

/** Returns the kind and name of a child. */
export function nameOf({ kind, metadata }: Manifest): string {
  return `${kind} ${metadata.name}`;
}
