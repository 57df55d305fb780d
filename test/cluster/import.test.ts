/**
 * Imports an ensemble of ZooKeeper servers from outside the cluster while clients write and read.
 * The pods join the ensemble and take the place of the old servers, which then stop. The Ensemble
 * is the one that `kubectl ensemble adopt` prints.
 */
import { load as loadYaml } from "js-yaml";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { superUser } from "../support/checks/tree-dump.ts";
import {
  EnsembleOnCluster,
  installOperator,
  removeOperator,
} from "./support/ensemble-on-cluster.ts";
import { apply, kubectl } from "./support/kubectl.ts";
import { OldServers } from "./support/old-servers.ts";
import { UnderLoad } from "./support/under-load.ts";
import { HAS_PODS } from "./support/which-cluster.ts";

const NAMESPACE = "import";
/** The ordinal of the first pod. The server ids of the pods follow those of the old servers. */
const FIRST_ORDINAL = 3;

const ensemble = new EnsembleOnCluster(NAMESPACE, "zk", FIRST_ORDINAL);
const GIVEN_UP = "import-given-up";

interface Adopted {
  readonly spec: { readonly bootstrap: { readonly import: object } };
}

describe.skipIf(!HAS_PODS)("An import", () => {
  let old: OldServers;
  let load: UnderLoad;
  let adopted: Adopted;

  beforeAll(async () => {
    old = await OldServers.start();
    await installOperator();
    const [username = "", password = ""] = superUser.auth.split(":");
    const stringData = { username, password };
    for (const namespace of [NAMESPACE, GIVEN_UP]) {
      await apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } });
      const metadata = { name: "zk-import", namespace };
      await apply({ apiVersion: "v1", kind: "Secret", metadata, stringData });
    }
    const addresses = [...old.addresses, ensemble.connectString];
    load = await UnderLoad.start(addresses.join(","), { isSyncReliable: false });
    const line = `ensemble adopt ${old.addresses.join(",")} --name zk --zoo-cfg ${old.zooCfg}`;
    adopted = loadYaml(await kubectl(line)) as Adopted;
  });

  afterAll(async () => {
    const namespaces = `${NAMESPACE} ${GIVEN_UP}`;
    await kubectl(`delete namespace ${namespaces} --ignore-not-found --timeout=110s`);
    await removeOperator();
    await old.remove();
  });

  async function want(takeOver: boolean, wanted = ensemble): Promise<void> {
    const { spec } = adopted;
    await wanted.wantExactly({
      ...spec,
      bootstrap: { import: { ...spec.bootstrap.import, takeOver } },
    });
  }

  test("leaves the old servers working when its namespace is deleted midway", async () => {
    const other = new EnsembleOnCluster(GIVEN_UP, "zk", FIRST_ORDINAL);
    await load.during("import: given up with its namespace", async () => {
      await want(false, other);
      await other.whenReason("Imported", "Joined");
      await kubectl(`delete namespace ${GIVEN_UP} --wait=true --timeout=110s`);
    });
  });

  test("joins the old servers", async () => {
    await load.during("import: pods join", async () => {
      await want(false);
      await ensemble.whenReason("Imported", "Joined");
    });
  });

  test("replaces the old servers", async () => {
    await load.during("import: old servers leave", async () => {
      await want(true);
      await ensemble.whenReason("Imported", "OldServersMayGo");
      await ensemble.whenReady();
    });
    load.relyOnSync();
    await load.during("import: old servers stop", () => old.stop());
  });

  test("gets TLS once the old servers are gone", { timeout: 20 * 60_000 }, async () => {
    await load.during("import: TLS", async () => {
      const stage = `get ensemble zk -n ${NAMESPACE} -o jsonpath={.status.tls.stage}`;
      const poll = { interval: 5000, timeout: 15 * 60_000 };
      await expect.poll(() => kubectl(stage), poll).toBe("Required");
      await ensemble.whenReason("TlsInSync", "InSync");
    });
  });

  test("has lost no session and no acknowledged write", async () => {
    console.log(load.format());
    expect(await load.finish()).toEqual([]);
  });
});
