/** The preconditions that every write of the operator must have. */
import type { Json, SeenRequest } from "./fake-api-server.ts";

type Write = Pick<SeenRequest, "verb" | "path" | "body">;

/** Returns the fields that a write is conditional on, such as `uid`. */
export function preconditionsOf({ verb, body }: Write): string[] {
  if (Array.isArray(body)) {
    const tests = (body as Json[]).filter(({ op, value }) => op === "test" && value !== undefined);
    return tests.map(({ path }) => String(path).replace("/metadata/", ""));
  }
  const fields = (body[verb === "DELETE" ? "preconditions" : "metadata"] ?? {}) as Json;
  return ["uid", "resourceVersion"].filter((field) => Boolean(fields[field]));
}

/**
 * Lists the writes that could hit a recreated object, or overwrite a concurrent change.
 *
 * @param versioned the paths at which a delete also needs the observed `resourceVersion`.
 */
export function unguardedWrites(requests: readonly SeenRequest[], versioned?: RegExp): string[] {
  return requests.flatMap((request) => {
    const { verb, path, query } = request;
    // Tests play other controllers under other field managers, and events have their own.
    const isOperators = query.get("fieldManager")?.startsWith("ensemble-operator") ?? true;
    if (!isOperators || !["PUT", "PATCH", "DELETE"].includes(verb)) return [];
    if (query.has("dryRun")) return [];
    const needsVersion =
      verb === "DELETE"
        ? versioned?.test(path) === true
        : verb === "PUT" || path.endsWith("/status");
    const needed = needsVersion ? ["uid", "resourceVersion"] : ["uid"];
    const missing = needed.filter((field) => !preconditionsOf(request).includes(field));
    return missing.map((field) => `${verb} ${path} without ${field}`);
  });
}
