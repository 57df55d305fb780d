/**
 * The usual operations with Helm: install, upgrade the ensemble, upgrade the operator, uninstall
 * and reinstall the operator, uninstall and reinstall the ensemble. Clients write and read from the
 * first upgrade until the ensemble is uninstalled.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { eventually } from "./support/eventually.ts";
import { dumpTree, formatDump } from "../support/checks/tree-dump.ts";
import { clusterTransport } from "./support/cluster-transport.ts";
import {
  EnsembleOnCluster,
  WITH_TESTS,
  OPERATOR,
  OPERATOR_NAMESPACE,
  removeDefinitions,
  removeOperator,
} from "./support/ensemble-on-cluster.ts";
import { kubectl, must } from "./support/kubectl.ts";
import { UnderLoad } from "./support/under-load.ts";
import { HAS_PODS } from "./support/which-cluster.ts";
import { NEXT_VERSION } from "./support/versions.ts";

const NAMESPACE = "with-helm";
const OPERATOR_CHART = `ensemble-operator charts/ensemble-operator -n ${OPERATOR_NAMESPACE}`;

const SPEC = {
  storage: { size: "100Mi" },
  config: { tickTime: 500 },
  resources: { requests: { cpu: "10m", memory: "64Mi" } },
};

const ensemble = new EnsembleOnCluster(NAMESPACE, "kept");
let load: UnderLoad;

function helm(line: string, input?: string): Promise<string> {
  return must("helm", line.split(" "), input);
}

async function installOperator(...options: readonly string[]): Promise<void> {
  const flags = ["--create-namespace", "--wait", "--timeout=90s", ...options];
  await helm(["upgrade --install", OPERATOR_CHART, ...flags].join(" "));
}

async function installEnsemble(spec: object): Promise<void> {
  const values = JSON.stringify({ spec: { ...SPEC, networkPolicy: WITH_TESTS, ...spec } });
  await helm(
    `upgrade --install kept charts/ensemble -n ${NAMESPACE} --create-namespace -f -`,
    values,
  );
  await ensemble.whenReady();
}

async function dump(): Promise<string[]> {
  return formatDump(await dumpTree(ensemble.connectString, { transport: clusterTransport }));
}

describe.skipIf(!HAS_PODS)("With Helm", () => {
  beforeAll(removeDefinitions);

  afterAll(async () => {
    await kubectl(`delete namespace ${NAMESPACE} --wait=false`);
    await removeOperator();
  });

  test("the operator and an ensemble are installed", async () => {
    await installOperator();
    await installEnsemble({});
    load = await UnderLoad.start(ensemble.connectString);
  });

  test("an ensemble is upgraded", async () => {
    await load.during("upgrade the ensemble", () =>
      installEnsemble({ config: { ...SPEC.config, snapCount: 70_000 } }),
    );
  });

  test("an upgrade of the operator also upgrades the members", async () => {
    await load.during("upgrade the operator", async () => {
      await installOperator(`--set=image.tag=${NEXT_VERSION}`);
      const isUpgraded = async (): Promise<boolean> => {
        const pods = await ensemble.pods();
        return pods.every(({ spec }) => spec.containers[0]?.image.endsWith(NEXT_VERSION));
      };
      await eventually("all members run the new version", isUpgraded);
      await ensemble.whenReady();
    });
  });

  test("the ensemble keeps serving while the operator is uninstalled and reinstalled", async () => {
    await load.during("operator away and back", async () => {
      await helm(`uninstall ensemble-operator -n ${OPERATOR_NAMESPACE} --wait`);
      const isAway = async (): Promise<boolean> =>
        (await kubectl(`get pods -l ${OPERATOR} -n ${OPERATOR_NAMESPACE} -o name`)) === "";
      await eventually("the operator is away", isAway);
      await kubectl(`get ensemble kept -n ${NAMESPACE}`);
      await installOperator(`--set=image.tag=${NEXT_VERSION}`);
      await ensemble.whenReady();
    });
  });

  test("no session and no acknowledged write is lost", async () => {
    console.log(load.format());
    expect(await load.finish()).toEqual([]);
  });

  test("a reinstalled ensemble of the same name has the data of the uninstalled one", async () => {
    const before = await dump();
    await helm(`uninstall kept -n ${NAMESPACE} --wait`);
    const isGone = async (): Promise<boolean> => (await ensemble.pods()).length === 0;
    await eventually("the pods are gone", isGone);
    const claims = await kubectl(`get pvc -n ${NAMESPACE} -o name`);
    expect(claims.trim().split("\n")).toHaveLength(3);
    await installEnsemble({});
    expect(await dump()).toEqual(before);
  });
});
