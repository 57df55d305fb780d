/** cert-manager's definitions and controllers, compiled once from `../kubernetes/cert-manager`. */
import { createHash } from "node:crypto";
import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { installOnce } from "../../support/installs/cache.ts";
import { runCommand } from "../../support/processes/run-command.ts";
import { startServerProcess } from "../../support/processes/server-process.ts";
import { installDefinitions } from "./definitions.ts";
import { CLUSTER_HOME, kubectl } from "./kubectl.ts";

const SOURCES = fileURLToPath(new URL("../kubernetes/cert-manager/", import.meta.url));
const COMPILE_MS_MAX = 30 * 60_000;

/** Returns the folder with the program and with `crds.yaml`. */
export function installCertManager(): Promise<string> {
  const hash = createHash("sha256");
  for (const name of readdirSync(SOURCES).sort()) hash.update(readFileSync(join(SOURCES, name)));
  return installOnce(`cert-manager-${hash.digest("hex").slice(0, 12)}`, async (folder) => {
    const options = { cwd: SOURCES, env: { CGO_ENABLED: "0" }, timeoutMs: COMPILE_MS_MAX };
    // The program has little to do, and compiles much faster without optimisation.
    const flags = ["-trimpath", "-ldflags=-s -w", "-gcflags=all=-N -l -dwarf=false"];
    await runCommand("go", ["build", ...flags, "-o", `${folder}/`, "."], options);
    const list = ["list", "-m", "-f", "{{.Dir}}", "github.com/cert-manager/cert-manager"];
    const crds = join((await runCommand("go", list, options)).stdout.trim(), "deploy/crds");
    const texts = readdirSync(crds)
      .filter((name) => name.endsWith(".yaml"))
      .map((name) => readFileSync(join(crds, name), "utf8"));
    // These lines are for Helm: labels and comments.
    writeFileSync(join(folder, "crds.yaml"), texts.join("\n---\n").replaceAll(/^.*\{\{.*$/gmu, ""));
  });
}

/** Starts cert-manager for one namespace. Returns the function that stops and removes it. */
export async function startCertManager(namespace: string): Promise<() => Promise<void>> {
  const folder = await installCertManager();
  const definitions = `-f ${join(folder, "crds.yaml")}`;
  await installDefinitions(join(folder, "crds.yaml"));
  const controllers = await startServerProcess({
    name: "cert-manager",
    file: join(folder, "cert-manager"),
    args: ["--kubeconfig", join(CLUSTER_HOME, "kubeconfig"), "--namespace", namespace],
    folder: join(CLUSTER_HOME, "run/log"),
    clientPort: 0,
  });
  return async () => {
    await controllers.stop();
    await kubectl(`delete ${definitions}`);
  };
}
