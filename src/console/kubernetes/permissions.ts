/** Asks the API server who a user is, and what they may do. The console has no users of its own. */
import type { ResourceType } from "../../kube/index.ts";
import type { Cluster } from "../../kube/user/index.ts";
import { ENSEMBLE } from "../../operator/index.ts";
import type { Caller } from "../api/session.ts";

export interface User {
  readonly username: string;
  readonly uid?: string;
  readonly groups?: readonly string[];
  readonly extra?: object;
}

/** An access check, as in `kubectl auth can-i`. An omitted namespace or name means all. */
export interface Action {
  readonly verb: string;
  readonly type: ResourceType;
  readonly subresource?: string;
  readonly namespace?: string;
  readonly name?: string;
}

export type AccessCheck = (action: Action) => Promise<boolean>;

const TOKEN_REVIEW = reviewType("authentication", "TokenReview");
const SELF_REVIEW = reviewType("authentication", "SelfSubjectReview");
const ACCESS_REVIEW = reviewType("authorization", "SubjectAccessReview");
const SELF_ACCESS_REVIEW = reviewType("authorization", "SelfSubjectAccessReview");

/** Returns null for an invalid token. */
export async function findUser(cluster: Cluster, token: string): Promise<User | null> {
  if (!/^[!-~]+$/u.test(token)) return null;
  const status = await cluster.review(TOKEN_REVIEW, { token });
  const { authenticated, user } = status as { authenticated?: boolean; user: User };
  return authenticated === true ? user : null;
}

export async function findOwnUser(cluster: Cluster): Promise<User> {
  return ((await cluster.review(SELF_REVIEW)) as { userInfo: User }).userInfo;
}

/** @param user - omit it to check the current user. */
export function accessCheckFor(cluster: Cluster, user?: User): AccessCheck {
  const { username, uid, groups, extra } = user ?? {};
  return async ({ type: { group, plural }, ...action }) => {
    const resourceAttributes = { ...action, group, resource: plural };
    const spec = { user: username, uid, groups, extra, resourceAttributes };
    const status = await cluster.review(user ? ACCESS_REVIEW : SELF_ACCESS_REVIEW, spec);
    return (status as { allowed?: boolean }).allowed === true;
  };
}

/** Returns null if the user may do it, and otherwise the reason. */
export async function findDenial(may: AccessCheck, action: Action): Promise<string | null> {
  if (await may(action)) return null;
  const { verb, type, subresource, namespace = "" } = action;
  const resource = subresource === undefined ? type.plural : `${type.plural}/${subresource}`;
  return `You lack permission to ${verb} ${resource} in the namespace ${namespace}`;
}

/** Returns the reason for each missing permission. Each level requires the lower ones. */
export async function findMissingPermissions(
  may: AccessCheck,
  place: { readonly namespace: string; readonly name: string },
): Promise<Caller["lacks"]> {
  const ensemble = { ...place, type: ENSEMBLE };
  const [look, read, edit] = await Promise.all([
    findDenial(may, { ...ensemble, verb: "get" }),
    findDenial(may, { ...ensemble, verb: "get", subresource: "data" }),
    findDenial(may, { ...ensemble, verb: "update", subresource: "data" }),
  ]);
  if (look !== null) return { look, read: look, edit: look };
  if (read !== null) return { read, edit: edit ?? read };
  return edit === null ? {} : { edit };
}

function reviewType(area: string, kind: string): ResourceType {
  return { group: `${area}.k8s.io`, version: "v1", kind, plural: `${kind.toLowerCase()}s` };
}
