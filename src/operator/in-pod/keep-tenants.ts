/** Keeps a member independent of the Secret with its tenants, which may be missing at any time. */
import { MISSING_TENANTS, readTextFile } from "../../config/index.ts";
import { TENANTS_FILE } from "../desired/tenancy.ts";

/**
 * Returns a reader that finds the last tenants while their file is missing. A member that starts
 * without it enforces the tenants in force, and has no say in a change.
 */
export function keepTenants(read = readTextFile): typeof readTextFile {
  let last = MISSING_TENANTS;
  return (path, kind) => {
    const text = read(path, kind);
    if (path !== TENANTS_FILE) return text;
    last = text ?? last;
    return last;
  };
}
