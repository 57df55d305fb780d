/** How members get the file of their tenants, and which namespaces those are in. */
import type { Ensemble } from "../api/ensemble.ts";
import { SECRET_MODE } from "./pod.ts";

const FOLDER = "/etc/ensemble-tenants";

/** The entry of the members' Secret that pods mount. */
export const TENANTS_ENTRY = "tenants.cfg";
export const TENANTS_FILE = `${FOLDER}/${TENANTS_ENTRY}`;
export const TENANTS_MOUNT = { name: "ensemble-tenants", mountPath: FOLDER, readOnly: true };

export function memberTenantsName({ metadata }: Ensemble): string {
  return `${metadata.name}-member-tenants`;
}

/** It is optional, because a member must start whatever has happened to the tenants. */
export function tenantsVolume(ensemble: Ensemble): object {
  const items = [{ key: TENANTS_ENTRY, path: TENANTS_ENTRY }];
  const secretName = memberTenantsName(ensemble);
  const secret = { secretName, items, defaultMode: SECRET_MODE, optional: true };
  return { name: TENANTS_MOUNT.name, secret };
}

export function grantedNamespaces({ spec }: Ensemble): string[] {
  return [...new Set(spec.tenancy?.tenants?.map(({ namespace }) => namespace))].sort();
}
