/**
 * The Helm charts, tested with Helm itself and with a real API server, and the manifest that is
 * generated from them. The manifest installs the operator without Helm.
 * `vitest run --project cluster charts -u` regenerates it.
 */
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { loadAll } from "js-yaml";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { crdsAsYaml } from "../../scripts/generate/crds-as-yaml.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { installDefinitions } from "./support/definitions.ts";
import { eventually } from "./support/eventually.ts";
import { apply, kubectl, must, run, type Ran } from "./support/kubectl.ts";

interface Rendered {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string };
  readonly rules?: readonly object[];
  readonly spec?: object;
}

const NAMESPACE = "ensemble-system";

const INSTALL_HEADING = `# The operator of Ensemble, for all namespaces:
#   kubectl apply --server-side -f install.yaml
# Made from charts/ensemble-operator with its default values: do not edit.
apiVersion: v1
kind: Namespace
metadata:
  name: ${NAMESPACE}
  labels:
    pod-security.kubernetes.io/enforce: restricted
`;

function template(chart: string, ...options: readonly string[]): Promise<string> {
  const release = ["template", "ensemble-operator", `charts/${chart}`, "--namespace", NAMESPACE];
  return must("helm", [...release, ...options]);
}

async function render(chart: string, ...options: readonly string[]): Promise<Rendered[]> {
  return (loadAll(await template(chart, ...options)) as (Rendered | null)[]).filter(
    (object) => object !== null,
  );
}

describe("The charts", () => {
  test.each(["ensemble-operator", "ensemble"])("helm lint accepts %s", async (chart) => {
    const { code, stdout } = await run("helm", ["lint", "--strict", `charts/${chart}`]);
    expect(stdout).not.toMatch(/WARNING|ERROR/u);
    expect(code).toBe(0);
  });

  test.each(["ensemble-operator", "ensemble"])("%s works as a subchart", async (name) => {
    const parent = temporaryFolder();
    cpSync(`charts/${name}`, `${parent}/charts/${name}`, { recursive: true });
    const dependencies = [{ name, version: "*", alias: "zk", condition: "zk.enabled" }];
    const chart = { apiVersion: "v2", name: "shop", version: "1.0.0", dependencies };
    writeFileSync(`${parent}/Chart.yaml`, JSON.stringify(chart));
    const renderWith = (values: string) => must("helm", ["template", parent, "--set", values]);
    expect(await renderWith("zk.enabled=true,global.team=a")).toContain("kind:");
    expect(await renderWith("zk.enabled=false")).not.toContain("kind:");
  });

  test.each(["ensemble", "ensemble-operator"])("%s quotes a numeric namespace", async (chart) => {
    const text = await must("helm", ["template", "zk", `charts/${chart}`, "-n", "2026"]);
    const namespaces = (loadAll(text) as Rendered[]).flatMap(
      (one) => one?.metadata.namespace ?? [],
    );
    expect(new Set(namespaces)).toEqual(new Set(["2026"]));
  });

  test("manifests/install.yaml is what the chart makes", async () => {
    const rendered = (await template("ensemble-operator", "--set", "crds.install=false"))
      // Helm does not manage these objects.
      .replaceAll("managed-by: Helm", "managed-by: kubectl")
      .replaceAll(/^# Source: .*\n/gmu, "");
    // Includes the definitions exactly as generated, so that users can update them without Helm.
    const definitions = [...crdsAsYaml().values()].join("---\n");
    const text = `${INSTALL_HEADING}---\n${definitions}${rendered}`;
    await expect(text).toMatchFileSnapshot("../../manifests/install.yaml");
  });

  test("manifests/install.yaml is accepted by an API server", async () => {
    const objects = loadAll(readFileSync("manifests/install.yaml", "utf8")) as Rendered[];
    const [namespace] = objects;
    expect(namespace?.kind).toBe("Namespace");
    await kubectl("apply --server-side -f -", JSON.stringify(namespace));
    await kubectl("apply --server-side --dry-run=server -f manifests/install.yaml");
  });

  describe("with deletionProtection", () => {
    const namespace = "with-protection";
    const claim = (name: string, instance: string): object => ({
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: {
        name,
        namespace,
        labels: {
          "app.kubernetes.io/name": "ensemble",
          "app.kubernetes.io/instance": instance,
        },
      },
      spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
    });
    const protect = (deletionProtection: boolean): Promise<string> =>
      apply({
        apiVersion: "ensemble.dev/v1",
        kind: "Ensemble",
        metadata: { name: "protected", namespace },
        spec: { paused: true, deletionProtection },
      });
    const tryToDelete = (what: string, ...options: readonly string[]): Promise<Ran> =>
      run("kubectl", ["delete", ...what.split(" "), "--dry-run=server", ...options]);
    let policies: string;

    beforeAll(async () => {
      // The same order as for a user who installs the operator alone at first.
      policies = await template("ensemble-operator", "-s", "templates/deletion-protection.yaml");
      await kubectl("apply --server-side -f -", policies);
      await installDefinitions();
      await apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } });
      await apply(claim("data-protected-0", "protected"), claim("data-other-0", "other"));
      await protect(true);
      // The API server looks for new kinds every 30 s, and a policy has no effect before that.
      const isRefused = async (): Promise<boolean> =>
        (await tryToDelete(`namespace ${namespace}`)).code !== 0;
      await eventually("the namespace cannot be deleted", isRefused);
    });

    afterAll(async () => {
      await kubectl("delete --ignore-not-found -f -", policies);
      await kubectl(`delete namespace ${namespace} --ignore-not-found --wait=false`);
    });

    test.each([
      [`ensemble protected -n ${namespace}`, "Set spec.deletionProtection to false"],
      [`namespace ${namespace}`, "Set spec.deletionProtection of the Ensemble protected"],
      [`pvc --all -n ${namespace}`, "Set spec.deletionProtection of the Ensemble protected"],
      ["crd ensembles.ensemble.dev", "Uninstall the operator first"],
      ["crd ensemblebackups.ensemble.dev", "Uninstall the operator first"],
    ])("refused: kubectl delete %s", async (what, message) => {
      const { code, stderr } = await tryToDelete(what);
      expect(stderr).toContain(message);
      expect(code).toBe(1);
    });

    test("unprotected claims can be deleted, and the operator can delete protected ones", async () => {
      expect(await tryToDelete(`pvc data-other-0 -n ${namespace}`)).toMatchObject({ code: 0 });
      const operator = `system:serviceaccount:${NAMESPACE}:ensemble-operator`;
      const asOperator = ["--as", operator, "--as-group", "system:masters"];
      const removed = await tryToDelete(`pvc data-protected-0 -n ${namespace}`, ...asOperator);
      expect(removed).toMatchObject({ code: 0 });
    });

    test("a namespace without a protected Ensemble is deleted", async () => {
      await apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: "without-any" } });
      await kubectl("delete namespace without-any --wait=true --timeout=30s");
    });

    test("the namespace can be deleted after deletionProtection is turned off", async () => {
      await protect(false);
      const isAllowed = async (): Promise<boolean> =>
        (await tryToDelete(`namespace ${namespace}`)).code === 0;
      await eventually("the namespace can be deleted", isAllowed);
      await kubectl(`delete namespace ${namespace} --wait=true --timeout=60s`);
    });

    test("every namespace can be deleted if the CRD is missing", async () => {
      const ofData = (loadAll(policies) as Rendered[]).filter(({ metadata }) =>
        metadata.name.startsWith("data."),
      );
      expect(ofData).toHaveLength(2);
      await kubectl("delete -f -", policies);
      const goes = async (): Promise<boolean> =>
        (await tryToDelete("crd ensembles.ensemble.dev")).code === 0;
      await eventually("the definition can be deleted", goes);
      await kubectl("delete crd ensembles.ensemble.dev --wait=true --timeout=60s");
      await apply(...ofData);
      for (const name of ["early", "late"]) {
        await apply({ apiVersion: "v1", kind: "Namespace", metadata: { name } });
        await kubectl(`delete namespace ${name} --wait=true --timeout=30s`);
      }
    });
  });

  describe("charts/ensemble-operator", () => {
    test("has Roles only in watchNamespaces and in its own namespace", async () => {
      const objects = await render("ensemble-operator", "--set", "watchNamespaces={a,b}");
      const roles = objects.filter(({ kind }) => kind === "Role");
      expect(roles.map(({ metadata }) => metadata.namespace).sort()).toEqual(["a", "b", NAMESPACE]);
      const bindings = objects.filter(({ kind }) => kind === "ClusterRoleBinding");
      expect(bindings).toHaveLength(1);
      const everywhere = objects.find(
        ({ kind, metadata }) =>
          kind === "ClusterRole" && metadata.name === bindings[0]?.metadata.name,
      );
      expect(everywhere?.rules).toEqual([
        {
          apiGroups: ["ensemble.dev"],
          resources: ["ensembles", "ensemblerestores"],
          verbs: ["get", "patch"],
        },
        { apiGroups: [""], resources: ["namespaces"], resourceNames: ["a", "b"], verbs: ["get"] },
        { apiGroups: ["coordination.k8s.io"], resources: ["leases"], verbs: ["get"] },
      ]);
      const deployment = objects.find(({ kind }) => kind === "Deployment");
      expect(JSON.stringify(deployment)).toContain('"--namespace=a","--namespace=b"');
    });

    test("names the lease after the release, and grants rights to update that lease only", async () => {
      const leaseOf = async (release: string): Promise<string> => {
        const text = await must("helm", ["template", release, "charts/ensemble-operator"]);
        const objects = loadAll(text) as (Rendered | null)[];
        const role = objects.find((object) => object?.metadata.name.endsWith("-leader-election"));
        const [, name = "ensemble-operator"] =
          /--lease-name=([^"]+)/u.exec(JSON.stringify(objects)) ?? [];
        expect(role?.rules).toContainEqual({
          apiGroups: ["coordination.k8s.io"],
          resources: ["leases"],
          resourceNames: [name],
          verbs: ["get", "update"],
        });
        return name;
      };
      expect(await leaseOf("ensemble-operator")).toBe("ensemble-operator");
      expect(await leaseOf("blue")).toBe("blue-ensemble-operator");
    });

    test("passes upgrades.maxConcurrent only if it is not the default", async () => {
      const flagWith = async (...options: readonly string[]) => {
        const text = JSON.stringify(await render("ensemble-operator", ...options));
        return /--max-concurrent-upgrades=(\w*)/u.exec(text)?.[1];
      };
      expect(await flagWith()).toBeUndefined();
      expect(await flagWith("--set", "upgrades=null")).toBeUndefined();
      expect(await flagWith("--set", "upgrades.maxConcurrent=0")).toBe("0");
      expect(await flagWith("--set", "upgrades.maxConcurrent=10")).toBe("10");
    });

    test("passes upgrades.soakSeconds only if it is set", async () => {
      const flagWith = async (...options: readonly string[]) => {
        const text = JSON.stringify(await render("ensemble-operator", ...options));
        return /--upgrade-soak-seconds=([^"]*)/u.exec(text)?.[1];
      };
      expect(await flagWith()).toBeUndefined();
      expect(await flagWith("--set", "upgrades=null")).toBeUndefined();
      expect(await flagWith("--set-json", "upgrades.soakSeconds=2592000")).toBe("2592000");
    });

    test("names the namespaces of other consoles, and only those", async () => {
      const flagsWith = async (...options: readonly string[]) =>
        JSON.stringify(await render("ensemble-operator", ...options)).match(/--console-n[^"]*/gu);
      expect(await flagsWith()).toBeNull();
      expect(await flagsWith("--set", "console.otherNamespaces={tools}")).toEqual([
        "--console-namespace=tools",
      ]);
    });

    test("omits runAsUser and runAsGroup if they are null", async () => {
      const contextWith = async (...options: readonly string[]): Promise<unknown> => {
        const objects = await render("ensemble-operator", ...options);
        const deployment = objects.find(({ kind }) => kind === "Deployment") as {
          spec: { template: { spec: { securityContext: object } } };
        };
        return deployment.spec.template.spec.securityContext;
      };
      const always = { runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } };
      expect(await contextWith()).toEqual({ ...always, runAsUser: 1000, runAsGroup: 1000 });
      const none = ["--set", "runAsUser=null", "--set", "runAsGroup=null"];
      expect(await contextWith(...none)).toEqual(always);
      const large = ["--set-json", "runAsUser=1000680000", "--set", "runAsGroup=null"];
      expect(await contextWith(...large)).toEqual({ ...always, runAsUser: 1_000_680_000 });
    });

    test("keeps the CRD on uninstall, unless crds.keep is false", async () => {
      const keep = '"helm.sh/resource-policy":"keep"';
      const crdWith = async (...options: readonly string[]): Promise<string> =>
        JSON.stringify(
          (await render("ensemble-operator", ...options)).find(
            ({ kind }) => kind === "CustomResourceDefinition",
          ),
        );
      expect(await crdWith()).toContain(keep);
      expect(await crdWith("--set", "crds.keep=false")).not.toContain(keep);
      expect(await crdWith("--set", "crds.install=false")).toBeUndefined();
    });

    test.each(["replicas=-1", "replica=2", "logLevel=loud", "image.tga=1", "image=null"])(
      "refuses %s",
      async (value) => {
        await expect(template("ensemble-operator", "--set", value)).rejects.toThrow(
          "values don't meet the specifications of the schema",
        );
      },
    );
  });

  describe("charts/ensemble", () => {
    test("renders an Ensemble from its values", async () => {
      const values = ["--set", "spec.replicas=5,name=demo,spec.storage.size=1Gi"];
      expect(await render("ensemble", ...values)).toMatchObject([
        {
          apiVersion: "ensemble.dev/v1",
          kind: "Ensemble",
          metadata: { name: "demo", namespace: NAMESPACE },
          spec: { replicas: 5, storage: { size: "1Gi" } },
        },
      ]);
    });

    test("the production example bootstraps from the store that it archives to", async () => {
      const objects = await render("ensemble", "-f", "charts/ensemble/values-production.yaml");
      expect(Object.fromEntries(objects.map((one) => [one.kind, one]))).toMatchObject({
        Ensemble: { spec: { bootstrap: { restore: { store: "three" } } } },
        EnsembleBackupStore: { metadata: { name: "three" } },
        EnsembleBackupSchedule: { spec: { store: "three" } },
      });
    });

    test("renders claims on its own Ensemble, which choose no path", async () => {
      const claims = [{ name: "own" }, { namespace: "1", name: "app", passwordGeneration: 2e6 }];
      const values = (list: object) => ["--set-json", `tenantClaims=${JSON.stringify(list)}`];
      const objects = await render("ensemble", "--set", "name=demo", ...values(claims));
      const ensemble = { namespace: NAMESPACE, name: "demo" };
      expect(objects.filter(({ kind }) => kind === "EnsembleTenant")).toMatchObject([
        { metadata: { namespace: NAMESPACE, name: "own" }, spec: { ensemble } },
        { metadata: { namespace: "1", name: "app" }, spec: { ensemble, passwordGeneration: 2e6 } },
      ]);
      await expect(template("ensemble", ...values([{ name: "app", path: "/" }]))).rejects.toThrow(
        "values don't meet the specifications of the schema",
      );
    });

    test.each(["spec=null", "spec.service=null", "spec.service.client=null"])(
      "accepts %s",
      async (value) => {
        expect(await render("ensemble", "--set", value)).toHaveLength(1);
      },
    );

    test.each(["spec.replica=3", "spec.replicas=0", "spec.storage.retention.whenScaled=Keep"])(
      "refuses %s",
      async (value) => {
        await expect(template("ensemble", "--set", value)).rejects.toThrow(
          "values don't meet the specifications of the schema",
        );
      },
    );
  });
});
