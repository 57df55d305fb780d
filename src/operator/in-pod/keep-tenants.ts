/** Keeps a member independent of the Secret with its tenants, which may be missing at any time. */
import { formatTenancy, readTextFile } from "../../config/index.ts";
import { TENANTS_FILE } from "../desired/tenancy.ts";

/**
 * Returns a reader that finds the last tenants while their file is missing. A member that starts
 * without it has none: nobody can log in as one, and their znodes keep their ACLs.
 */
export function keepTenants(read = readTextFile): typeof readTextFile {
  let last = formatTenancy({ closeRoot: false, tenants: [] });
  return (path, kind) => {
    const text = read(path, kind);
    if (path !== TENANTS_FILE) return text;
    last = text ?? last;
    return last;
  };
}
