/** The failures of a reconcile that are no fault of the operator. */
import { KubeError } from "../../kube/index.ts";
import { OperatorError } from "../operator-error.ts";

/** True if the state differs from what was observed, so that the operator must look again. */
export function isOvertaken(error: unknown): boolean {
  const codes = ["CONFLICT", "ALREADY_EXISTS", "NAMESPACE_TERMINATING"];
  return error instanceof KubeError && codes.includes(error.code);
}

export function isTaken(error: unknown): error is OperatorError & { code: "NAME_TAKEN" } {
  return error instanceof OperatorError && error.code === "NAME_TAKEN";
}

export function isRefused(error: unknown): error is OperatorError {
  return error instanceof OperatorError && error.code === "OBJECT_REFUSED";
}
