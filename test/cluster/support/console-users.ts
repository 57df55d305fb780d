/** Users with real tokens for the tests of the console, and the plugin that they run. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { dump, load } from "js-yaml";
import { onTestFinished } from "vitest";
import { ConsoleProcess } from "../../integration/console/support/console-process.ts";
import { CLUSTER_HOME, apply, clusterEnv, kubectl } from "./kubectl.ts";

const RBAC = "rbac.authorization.k8s.io";

/** Creates a ServiceAccount with these ClusterRoles in its namespace, and returns its token. */
export async function addUser(namespace: string, name: string, ...roles: string[]) {
  await apply(
    { apiVersion: "v1", kind: "ServiceAccount", metadata: { name, namespace } },
    ...roles.map((role, index) => ({
      apiVersion: `${RBAC}/v1`,
      kind: "RoleBinding",
      metadata: { name: `${name}-${index}`, namespace },
      roleRef: { apiGroup: RBAC, kind: "ClusterRole", name: role },
      subjects: [{ kind: "ServiceAccount", name, namespace }],
    })),
  );
  return tokenOf(namespace, name);
}

export async function tokenOf(namespace: string, account: string): Promise<string> {
  return (await kubectl(`create token ${account} -n ${namespace}`)).trim();
}

/**
 * Starts a console with a kubeconfig that has only a token. The program has read the file when it
 * prints its address.
 *
 * @param token - null for the administrator, who has a client certificate.
 */
export async function runAs(token: string | null, program: string, args: string[]) {
  const config = load(readFileSync(join(CLUSTER_HOME, "kubeconfig"), "utf8")) as {
    readonly users: readonly { readonly name: string }[];
  };
  const users =
    token === null ? config.users : config.users.map((it) => ({ ...it, user: { token } }));
  const folder = mkdtempSync(join(tmpdir(), "ensemble-user-"));
  const KUBECONFIG = join(folder, "kubeconfig");
  writeFileSync(KUBECONFIG, dump({ ...config, users }));
  try {
    return await ConsoleProcess.run(program, [...args, "--port=0"], {
      ...clusterEnv(),
      KUBECONFIG,
    });
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Runs `kubectl ensemble console` until the test ends. */
export async function startPlugin(token: string | null, line: string): Promise<ConsoleProcess> {
  const plugin = await runAs(token, "kubectl", ["ensemble", "console", ...line.split(" ")]);
  onTestFinished(() => plugin.stop());
  return plugin;
}
