/**
 * The operator's calls to the API server, from the server's own audit log, and the calls that its
 * roles allow. A call is written as `verb group/resource`, as in `kubectl auth can-i`.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { CLUSTER_HOME, get } from "./kubectl.ts";

interface AuditEvent {
  readonly verb: string;
  readonly user: { readonly username: string };
  readonly objectRef?: {
    readonly apiGroup?: string;
    readonly resource?: string;
    readonly subresource?: string;
    readonly name?: string;
  };
  readonly requestReceivedTimestamp: string;
  readonly requestURI: string;
  readonly responseStatus?: { readonly code?: number; readonly message?: string };
}

interface Role {
  readonly rules: readonly {
    readonly apiGroups: readonly string[];
    readonly resources: readonly string[];
    readonly verbs: readonly string[];
  }[];
}

/** Returns a service account's calls after `since` (ms since 1970), and those that were refused. */
export function callsOf(
  account: string,
  since: number,
): {
  readonly made: Set<string>;
  readonly refused: string[];
} {
  const made = new Set<string>();
  const refused: string[] = [];
  const log = readFileSync(join(CLUSTER_HOME, "run/log/audit.json"), "utf8");
  for (const line of log.split("\n")) {
    if (line === "") continue;
    const { objectRef, requestReceivedTimestamp, requestURI, responseStatus, user, verb } =
      JSON.parse(line) as AuditEvent;
    if (user.username !== account || objectRef?.resource === undefined) continue;
    if (Date.parse(requestReceivedTimestamp) < since) continue;
    const { apiGroup = "", resource, subresource } = objectRef;
    const call = `${verb} ${apiGroup}/${[resource, subresource].filter(Boolean).join("/")}`;
    const isRefused = responseStatus?.code === 403;
    // Nothing can be created in a namespace that is being deleted, whatever the roles allow.
    const isGoing = responseStatus?.message?.includes("it is being terminated") === true;
    if (isRefused && !isGoing) refused.push(`${call}: ${requestURI}`);
    else made.add(call);
    // Applying an object that does not exist yet also needs the right to create it.
    if (verb === "patch" && responseStatus?.code === 201) made.add(call.replace("patch", "create"));
  }
  return { made, refused };
}

/** Whether a call is only needed for backups, which have a test file of their own. */
export function isForBackups(call: string): boolean {
  return /\/(ensemblebackup\w*|ensemblerestores|deployments|jobs)(\/\w+)?$/u.test(call);
}

/** Whether a call is only needed for the names of former pods, which `adopt.test.ts` tests. */
export function isForAliases(call: string): boolean {
  return call.endsWith("/endpointslices");
}

/** Whether a call is only needed for claims, which `tenants.test.ts` tests. */
export function isForTenants(call: string): boolean {
  return /\/ensembletenants(\/\w+)?$/u.test(call);
}

/** Returns the calls that a role allows. */
export async function allowedBy(role: string): Promise<string[]> {
  const { rules } = await get<Role>(role);
  return rules.flatMap(({ apiGroups, resources, verbs }) =>
    apiGroups.flatMap((group) =>
      resources.flatMap((resource) => verbs.map((verb) => `${verb} ${group}/${resource}`)),
    ),
  );
}
