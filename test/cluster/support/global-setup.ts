/**
 * Provides one cluster for a whole run of the suite, with the images that the tests install. Builds
 * it if necessary, starts it before the first test, and deletes it after the last, whatever the
 * tests leave behind.
 */
import { spawn, spawnSync, type SpawnOptions } from "node:child_process";
import { fileURLToPath } from "node:url";
import { claim } from "../../support/processes/claim.ts";
import { CLUSTER_HOME, apply } from "./kubectl.ts";
import { WHICH_CLUSTER } from "./which-cluster.ts";
import { IMAGE, NEXT_VERSION } from "./versions.ts";

const RECIPE = fileURLToPath(new URL("../kubernetes/", import.meta.url));
const CHECKOUT = fileURLToPath(new URL("../../../", import.meta.url));
const NEXT_RECIPE = fileURLToPath(new URL("../next-version/", import.meta.url));
const SPAWNING: SpawnOptions = {
  env: { ...process.env, CLUSTER_HOME },
  stdio: ["ignore", "inherit", "inherit"],
};

/** Vitest calls this function before the tests. */
export async function setup(): Promise<void> {
  // The claim ends with this process.
  if ((await claim(CLUSTER_HOME)) === null) {
    throw new Error(
      `Another run of the tests uses the cluster in ${CLUSTER_HOME}: wait for its end`,
    );
  }
  if (WHICH_CLUSTER === "running") return;
  // The cluster's processes have sessions of their own, so Ctrl-C does not reach them.
  process.once("exit", () => {
    if (spawnSync(`${RECIPE}down.sh`, SPAWNING).status !== 0) process.exitCode = 1;
  });
  const flags = WHICH_CLUSTER === "api" ? ["--control-plane-only"] : [];
  await script("build.sh", ...flags);
  await script("up.sh", ...flags);
  await keepLeasesWatched();
  if (WHICH_CLUSTER === "node") {
    await script("image.sh", CHECKOUT, IMAGE);
    const values = [`--build-arg=IMAGE=${IMAGE}`, `--build-arg=NEXT_VERSION=${NEXT_VERSION}`];
    await script("image.sh", NEXT_RECIPE, `ensemble:${NEXT_VERSION}`, ...values);
  }
}

/**
 * When the last policy that reads a lease goes, an API server stops watching leases until it
 * restarts. A test that removes the chart's policy would so disarm it in all later tests.
 */
async function keepLeasesWatched(): Promise<void> {
  const name = "leases-stay-watched";
  const common = { apiVersion: "admissionregistration.k8s.io/v1", metadata: { name } };
  const rule = { apiGroups: ["absent.ensemble.dev"], apiVersions: ["v1"], resources: ["nothing"] };
  const policy = {
    paramKind: { apiVersion: "coordination.k8s.io/v1", kind: "Lease" },
    matchConstraints: { resourceRules: [{ ...rule, operations: ["CREATE"] }] },
    validations: [{ expression: "true" }],
  };
  const paramRef = { name, namespace: "default", parameterNotFoundAction: "Allow" };
  const binding = { policyName: name, paramRef, validationActions: ["Audit"] };
  await apply(
    { ...common, kind: "ValidatingAdmissionPolicy", spec: policy },
    { ...common, kind: "ValidatingAdmissionPolicyBinding", spec: binding },
  );
}

/** Runs a script of the recipe. Its output appears in the output of the tests. */
async function script(name: string, ...args: readonly string[]): Promise<void> {
  const child = spawn(`${RECIPE}${name}`, args, SPAWNING);
  const code = await new Promise<number | string | null>((resolve, reject) => {
    child.once("error", reject);
    child.once("exit", (exitCode, signal) => resolve(exitCode ?? signal));
  });
  if (code !== 0) throw new Error(`${name} ended with ${code}`);
}
