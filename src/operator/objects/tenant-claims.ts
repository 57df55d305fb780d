/** Reads `EnsembleTenant` objects, which are called claims here. */
import { keyOf, typeOf, type KubeObject, type ObjectName } from "../../kube/index.ts";
import type { TenantSpec, TenantStatus } from "../api/tenant-schema.ts";
import { userOf } from "../tenant-grants.ts";
import { isBeingDeleted, type FullName } from "./cluster-reader.ts";

export const TENANT = typeOf("ensemble.dev", "v1", "EnsembleTenant");

export interface Claim extends FullName {
  readonly object: KubeObject;
  readonly user: string;
  readonly spec: TenantSpec;
  readonly status: TenantStatus;
}

export function readClaim(object: KubeObject): Claim {
  const { namespace = "", name } = object.metadata;
  const spec = object["spec"] as TenantSpec;
  const status = (object["status"] ?? {}) as TenantStatus;
  return { object, namespace, name, user: userOf({ namespace, name }), spec, status };
}

/** Returns the claims that name an ensemble, whether or not it grants them. */
export function claimsOn(ensemble: ObjectName, objects: readonly KubeObject[]): Claim[] {
  const claims = objects.filter((object) => !isBeingDeleted(object)).map(readClaim);
  return claims.filter(({ spec }) => keyOf(spec.ensemble) === keyOf(ensemble));
}

/** @param watched - the operator's namespaces; empty for all. */
export function isWatched(namespace: string, watched: readonly string[]): boolean {
  return watched.length === 0 || watched.includes(namespace);
}
