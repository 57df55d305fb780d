/**
 * The console in pods, as a user gets it: a value of the chart, `kubectl ensemble console`, and a
 * browser. `charts-console.test.ts` has the refusals.
 */
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
  PHONE,
  describeInBrowser,
  expectAccessible,
  expectText,
  openPage,
  takePicture,
} from "../integration/console/support/browser.ts";
import type { ConsoleProcess } from "../integration/console/support/console-process.ts";
import { finish } from "../integration/console/support/finish-job.ts";
import { addUser, startPlugin } from "./support/console-users.ts";
import { whenEstablished } from "./support/definitions.ts";
import {
  EnsembleOnCluster,
  OPERATOR_NAMESPACE,
  removeDefinitions,
  removeOperator,
} from "./support/ensemble-on-cluster.ts";
import { apply, kubectl, must } from "./support/kubectl.ts";
import { HAS_PODS } from "./support/which-cluster.ts";

const NAMESPACE = "shop";
const POLL = { interval: 500 };
const RELEASE = `ensemble-operator -n ${OPERATOR_NAMESPACE}`;
const SERVICE = "ensemble-operator-console";
const EDITOR = `console-edit.ensemble-operator.${OPERATOR_NAMESPACE}.ensemble.dev`;
const SPEC = {
  replicas: 1,
  storage: { size: "100Mi" },
  config: { "audit.enable": "true" },
  resources: { requests: { cpu: "10m", memory: "64Mi" } },
};

function object(kind: string, name: string, spec: object, apiVersion = "ensemble.dev/v1"): object {
  return { apiVersion, kind, metadata: { name, namespace: NAMESPACE }, spec };
}

function shell(line: string): Promise<string> {
  return kubectl(`exec orders-0 -n ${NAMESPACE} -- ensemble shell -t 60000 ${line}`);
}

async function expectWell(plugin: ConsoleProcess): Promise<void> {
  const look = () => plugin.first("overview", { events: 1 });
  await expect.poll(look, POLL).toMatchObject({ state: "well" });
}

/** Edits `/limits` in the browser, and waits for the user's name in the member's audit log. */
async function editAs(user: string, plugin: ConsoleProcess): Promise<Page> {
  const page = await openPage(plugin, `${plugin.base}/tree/limits`);
  await page.getByRole("button", { name: "Edit value" }).click();
  await page.getByLabel("New value").fill(`by ${user}`);
  await page.getByRole("button", { name: /^Save if still/u }).click();
  await expectText(page.getByRole("treeitem", { selected: true }), `by ${user}`);
  const file = "/var/lib/ensemble/data/zookeeper_audit.log";
  const name = `console/${encodeURIComponent(user)}`;
  await expect
    .poll(() => kubectl(`exec orders-0 -n ${NAMESPACE} -- cat ${file}`), POLL)
    .toMatch(new RegExp(`${name}\t.*operation=setData\tznode=/limits\tresult=success`, "u"));
  return page;
}

describe.skipIf(!HAS_PODS)("In pods", () => {
  describeInBrowser("the console", () => {
    const tokens = { ada: "", keeper: "" };

    beforeAll(async () => {
      await removeDefinitions();
      const values = "--set console.enabled=true,replicas=1 --create-namespace";
      await must("helm", `install ${RELEASE} charts/ensemble-operator ${values}`.split(" "));
      await whenEstablished();
      const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
      await apply(
        { apiVersion: "v1", kind: "Namespace", metadata: { name: NAMESPACE } },
        object("Ensemble", "orders", SPEC),
        object("Ensemble", "payments", { ...SPEC, tls: { client: { plaintext: false } } }),
        object("PersistentVolumeClaim", "archives", claim, "v1"),
        object("EnsembleBackupStore", "disk", { volume: { claimName: "archives" } }),
        object("EnsembleBackupSchedule", "orders", { ensemble: "orders", store: "disk" }),
      );
      tokens.ada = await addUser(NAMESPACE, "ada", EDITOR);
      tokens.keeper = await addUser(NAMESPACE, "keeper", EDITOR, "edit");
      for (const name of ["orders", "payments"]) {
        await new EnsembleOnCluster(NAMESPACE, name).whenReady();
      }
      await kubectl(`rollout status deployment/${SERVICE} -n ${OPERATOR_NAMESPACE} --timeout=200s`);
      await shell("create /limits 600");
    });

    afterAll(async () => {
      await kubectl(`delete namespace ${NAMESPACE} --wait=false`);
      await must("helm", `uninstall ${RELEASE}`.split(" "));
      await removeOperator();
    });

    test("a user who may not forward ports edits a node through the chart's console", async () => {
      const plugin = await startPlugin(tokens.ada, `orders -n ${NAMESPACE}`);
      const page = await editAs(`system:serviceaccount:${NAMESPACE}:ada`, plugin);
      expect(plugin.log).toContain(`Using the chart's console ${OPERATOR_NAMESPACE}/${SERVICE} `);
      const known = [plugin.token, await page.content(), await page.context().storageState()];
      expect(JSON.stringify(known)).not.toContain(tokens.ada);
      await expectWell(plugin);

      await page.getByRole("link", { name: "shop/orders" }).click();
      await expectText(
        page.getByRole("table"),
        /shop\/orders\s+healthy\s+1 of 1\s+shop\/payments/u,
      );
      await expectAccessible(page);
      await takePicture(page, "ensembles");
      await page.setViewportSize(PHONE.viewport);
      await expectAccessible(page);
      await page.getByRole("link", { name: "shop/payments" }).click();
      await expectText(page.getByRole("alert"), "The members require a client certificate");
    });

    test("the chart's console reaches members that demand a certificate, once it may", async () => {
      const secret = "--verb=get --resource=secrets --resource-name=payments-member-tls";
      await kubectl(`create role certificate -n ${NAMESPACE} ${secret}`);
      const account = `--serviceaccount=${OPERATOR_NAMESPACE}:${SERVICE}`;
      await kubectl(`create rolebinding certificate -n ${NAMESPACE} --role=certificate ${account}`);
      const plugin = await startPlugin(tokens.ada, `payments -n ${NAMESPACE} --read-only`);
      const look = () => plugin.first("followNode", { path: "/zookeeper" });
      await expect.poll(look, POLL).not.toBeNull();
      await expect(plugin.call("deleteNodes", { path: "/a", fingerprint: "" })).rejects.toThrow(
        "This console was started with --read-only",
      );
    });

    test("a user with a client certificate edits a node over forwarded ports", async () => {
      const plugin = await startPlugin(null, `orders -n ${NAMESPACE}`);
      await editAs(await kubectl("auth whoami -o jsonpath={.status.userInfo.username}"), plugin);
      expect(plugin.log).toContain("The console runs on this machine");
      await expectWell(plugin);
    });

    test("a backup is taken, and a deleted node comes back, with the caller's rights", async () => {
      const wait = "wait --for=condition=Archiving ensemblebackupschedule/orders --timeout=200s";
      await kubectl(`${wait} -n ${NAMESPACE}`);
      const plugin = await startPlugin(tokens.keeper, `orders -n ${NAMESPACE}`);
      await shell("create /kept precious");
      await finish(plugin.call("backUp", {}));
      const holdings = await plugin.call("backups", {});
      expect(holdings).toMatchObject({ bases: [{}], cannot: { backUp: null, read: null } });
      const zxid = holdings !== null && "bases" in holdings ? holdings.bases[0]!.zxid : "";
      await shell("delete /kept");
      const from = { kind: "backup", when: { kind: "zxid", zxid } } as const;
      const order = { from, path: "/kept", mode: "missing", counters: false } as const;
      const { changes, fingerprint } = await finish(plugin.call("compareImport", order));
      expect(changes).toMatchObject([{ type: "create", path: "/kept" }]);
      await finish(plugin.call("importNodes", { ...order, fingerprint }));
      expect(await shell("get /kept")).toContain("precious");
      const search = () => finish(plugin.call("findDeletions", { hours: 1, path: "/kept" }));
      await expect.poll(search, POLL).toMatchObject({ deletions: [{ nodeCount: 1 }] });
      const absent = plugin.call("compareImport", { ...order, path: "/never" });
      await expect(absent).rejects.toThrow("/never");
    });
  });
});
