/** Turns a failed Kubernetes API call into a user-facing error. */
import { EnsembleError } from "../../base/index.ts";
import type { KubeClient } from "../kube-client.ts";
import { KubeError } from "../kube-error.ts";
import type { ResourceType } from "../kube-object.ts";
import { typeOf } from "../resource-types.ts";

/** A call, in the words of `kubectl auth can-i`. */
export interface Call {
  readonly verb: "get" | "list" | "create" | "patch" | "delete";
  readonly type: ResourceType;
  readonly subresource?: "log" | "portforward" | "exec" | "proxy";
  readonly name?: string;
  /** Absent for cluster-scoped objects. */
  readonly namespace?: string | undefined;
}

const ACCESS_REVIEW = typeOf("authorization.k8s.io", "v1", "SelfSubjectAccessReview");

/** Quotas and admission policies also return 403, so an access review checks for an RBAC denial. */
async function lacksPermission(call: Call, client: KubeClient): Promise<boolean> {
  const { verb, type, subresource, name, namespace } = call;
  if (subresource !== undefined || verb === "get" || verb === "list") return true;
  const resourceAttributes = { verb, group: type.group, resource: type.plural, name, namespace };
  const answer = await client.review(ACCESS_REVIEW, { resourceAttributes }).catch(() => ({}));
  return (answer as { readonly allowed?: boolean }).allowed === false;
}

/** Returns an `EnsembleError` for a `KubeError`, and any other error as it is. */
export async function explainFailure(
  error: unknown,
  call: Call,
  { server, client }: { readonly server: string; readonly client: KubeClient },
): Promise<unknown> {
  if (!(error instanceof KubeError)) return error;
  const { verb, type, subresource, name, namespace } = call;
  const group = type.group === "" ? "" : `.${type.group}`;
  const resource = `${type.plural}${group}${subresource === undefined ? "" : `/${subresource}`}`;
  const place = namespace === undefined ? "" : ` in the namespace ${namespace}`;
  const options = { cause: error };
  if (error.code === "FORBIDDEN" && (await lacksPermission(call, client))) {
    const more = subresource === "portforward" ? " (Kubernetes 1.35+ also requires create)" : "";
    const message = `You lack permission to ${verb} ${resource}${place}${more}`;
    return new EnsembleError("notAllowed", message, options);
  }
  switch (error.code) {
    case "UNAUTHORIZED": {
      const reason = error.cause instanceof Error ? error.cause.message.trim() : error.said;
      const message = `Cannot authenticate to Kubernetes at ${server}: ${reason}`;
      return new EnsembleError("notAllowed", message, options);
    }
    case "UNREACHABLE":
    case "TIMEOUT": {
      const reason = error.cause instanceof Error ? error.cause.message : "timed out";
      const message = `Cannot reach Kubernetes at ${server}: ${reason}`;
      return new EnsembleError("notServing", message, options);
    }
    case "NOT_FOUND": {
      // For an unknown kind, the response names no object.
      const isKindMissing = verb === "list" || (name !== undefined && error.about === undefined);
      const message = isKindMissing
        ? `The cluster at ${server} has no resource ${resource}: install the operator and its CRDs`
        : `There is no ${type.kind} '${name ?? ""}'${place}`;
      return new EnsembleError("noNode", message, options);
    }
    default:
      return new EnsembleError("refused", `Cannot ${verb} ${resource}: ${error.said}`, options);
  }
}

/** Returns the result, or the failure that kept the caller from getting it. */
export async function attempt<T>(work: Promise<T>): Promise<T | EnsembleError> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof EnsembleError) return error;
    throw error;
  }
}

/** The things that a command could not read. It continues without them, and lists them. */
export class UnavailableList {
  readonly #reasons = new Set<string>();

  get reasons(): string[] {
    return [...this.#reasons].sort();
  }

  add(reason: string): void {
    this.#reasons.add(reason);
  }

  /** Returns the result; null if there is none. */
  async try<T>(work: Promise<T>): Promise<T | null> {
    const result = await attempt(work);
    if (!(result instanceof EnsembleError)) return result;
    this.add(result.message);
    return null;
  }
}
