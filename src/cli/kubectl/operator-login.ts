/** Logs in at the members' admin ports with the operator's password. */
import { RootLogin, type AdminLogins } from "../../admin/index.ts";
import { EnsembleError } from "../../base/index.ts";
import type { Credentials } from "../../client/index.ts";
import { SECRET } from "../../kube/index.ts";
import { attempt } from "../../kube/user/index.ts";
import { adminSecretName, operatorCredentials } from "../../operator/index.ts";
import { secretEntry, type ClusterEnsemble } from "../../operator/inspect/index.ts";

/** @throws EnsembleError if the user may not read the Secret. */
export async function operatorAuth({ cluster, ensemble }: ClusterEnsemble): Promise<Credentials> {
  const secret = await cluster.get(SECRET, adminSecretName(ensemble));
  return { scheme: "digest", auth: operatorCredentials(secretEntry(secret, "password")) };
}

/** For reports: the user's own logins, and the operator's if the user may read it. */
export function operatorLogin(target: ClusterEnsemble, own: AdminLogins): RootLogin {
  const read = async (): Promise<AdminLogins> => {
    const auth = await attempt(operatorAuth(target));
    return auth instanceof EnsembleError ? own : { ...own, auth: [auth, ...own.auth] };
  };
  let logins: Promise<AdminLogins> | undefined;
  return new RootLogin(() => (logins ??= read()));
}
