/**
 * The rights in the chart's console, on a real API server with real tokens. No pod runs for this:
 * the console is a process on this machine with the rights of its service account.
 */
import { loadAll } from "js-yaml";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { EnsembleList } from "../../src/console/index.ts";
import { ConsoleAddress } from "../integration/console/support/console-process.ts";
import type { ConsoleProcess } from "../integration/console/support/console-process.ts";
import { ENTRY_POINT } from "../support/entry-point.ts";
import { addUser, runAs, startPlugin, tokenOf } from "./support/console-users.ts";
import { whenEstablished } from "./support/definitions.ts";
import { removeDefinitions } from "./support/ensemble-on-cluster.ts";
import { apply, get, kubectl, must, run } from "./support/kubectl.ts";

const HOME = "console-home";
const [SHOP, BANK, UNCOVERED] = ["console-shop", "console-bank", "console-uncovered"] as const;
const RELEASE = ["ensemble-operator", "charts/ensemble-operator", "-n", HOME];
const SERVICE = "ensemble-operator-console";
const POLL = { interval: 250 };

const role = (right: string): string => `console-${right}.ensemble-operator.${HOME}.ensemble.dev`;
const lack = (right: string, namespace: string = SHOP): string => {
  return `You lack permission to ${right} in the namespace ${namespace}`;
};

function object(kind: string, namespace: string, name: string, spec: object): object {
  return { apiVersion: "ensemble.dev/v1", kind, metadata: { name, namespace }, spec };
}

function setStatus(what: string, status: object): Promise<string> {
  const line = `patch ${what} -n ${SHOP} --subresource=status --type=merge -p`;
  return must("kubectl", [...line.split(" "), JSON.stringify({ status })]);
}

describe("The chart's console", () => {
  let site: ConsoleProcess;
  const tokens = { none: "", look: "", read: "", edit: "", builtIn: "", everywhere: "" };
  const as = (token: string, key = `${SHOP}/zk`): ConsoleAddress => {
    return new ConsoleAddress(`${site.origin}/ensembles/${key}/#token=${token}`);
  };
  const post = (path: string, headers: Record<string, string>): Promise<Response> => {
    const all = { ...headers, "content-type": "application/json" };
    return fetch(site.origin + path, { method: "POST", headers: all, body: "{}" });
  };
  const listFor = async (token: string): Promise<string[]> => {
    const response = await post("/api/ensembles", { authorization: `Bearer ${token}` });
    const { result } = (await response.json()) as { result: EnsembleList };
    return result.ensembles.map(({ namespace, name }) => `${namespace}/${name}`);
  };
  const search = (token: string) => as(token).call("searchValues", { path: "/", text: "a" });
  const remove = (token: string) => as(token).call("deleteNodes", { path: "/a", fingerprint: "" });
  /** The answer to a call that the gate has let through. */
  const NO_PODS = "No member of zk is running: it has no pods";

  beforeAll(async () => {
    await removeDefinitions();
    const namespaces = [HOME, SHOP, BANK, UNCOVERED];
    await apply(
      ...namespaces.map((name) => ({ apiVersion: "v1", kind: "Namespace", metadata: { name } })),
    );
    // No node has this label, so no pod starts where the cluster could run one.
    const values = `console.enabled=true,crds.keep=false,nodeSelector.absent=a,watchNamespaces={${SHOP},${BANK}}`;
    await must("helm", ["install", ...RELEASE, "--set", values]);
    await whenEstablished();
    await apply(
      ...[SHOP, BANK, UNCOVERED].map((namespace) => object("Ensemble", namespace, "zk", {})),
      object("Ensemble", SHOP, "strict", {}),
    );
    [tokens.none, tokens.look, tokens.read, tokens.edit, tokens.builtIn, tokens.everywhere] =
      await Promise.all([
        addUser(SHOP, "none"),
        addUser(SHOP, "look", role("look")),
        addUser(SHOP, "read", role("read")),
        addUser(SHOP, "edit", role("edit")),
        addUser(SHOP, "built-in", "view", "edit", "admin"),
        addUser(HOME, "everywhere"),
      ]);
    const binding = `--clusterrole=${role("edit")} --serviceaccount=${HOME}:everywhere`;
    await kubectl(`create clusterrolebinding ${HOME} ${binding}`);
    const { spec } = await get<{
      spec: { template: { spec: { containers: [{ args: string[] }] } } };
    }>(`deployment ${SERVICE} -n ${HOME}`);
    const args = [ENTRY_POINT, ...spec.template.spec.containers[0].args, "--host=127.0.0.1"];
    site = await runAs(await tokenOf(HOME, SERVICE), process.execPath, args);
  });

  afterAll(async () => {
    await site.stop();
    await kubectl(`delete clusterrolebinding ${HOME}`);
    await must("helm", ["uninstall", "ensemble-operator", "-n", HOME]);
    await removeDefinitions();
    await kubectl(`delete namespace ${HOME} ${SHOP} ${BANK} ${UNCOVERED} --wait=false`);
  });

  test("is off by default, and has the chart's flags", async () => {
    const render = (...values: string[]) => must("helm", ["template", ...RELEASE, ...values]);
    expect(await render()).not.toContain(SERVICE);
    const values = "console.enabled=true,console.readOnly=true,console.publicUrls={https://a.test}";
    const objects = loadAll(await render("--set", values)) as ({ kind: string } | null)[];
    const own = objects.filter((it) => JSON.stringify(it).includes(`"name":"${SERVICE}",`));
    expect(own.map((it) => it?.kind)).toEqual(
      expect.arrayContaining(["ServiceAccount", "Deployment", "Service", "NetworkPolicy"]),
    );
    expect(JSON.stringify(own)).toContain('"--read-only","--public-url=https://a.test"');
    await expect(render("--set", "console.publicUrls={https://a.test/b}")).rejects.toThrow(
      "schema",
    );
  });

  test("refuses a wrong token, and a call without one", async () => {
    for (const token of ["wrong", `${tokens.edit}x`, ""]) {
      await expect(as(token).call("session", {})).rejects.toMatchObject({ status: 401 });
    }
    for (const path of ["/api/ensembles", "/api/page"]) {
      expect((await post(path, {})).status).toBe(401);
    }
  });

  test("tells a user without `get ensembles` nothing, not even which exist", async () => {
    const refusal = { status: 403, message: lack("get ensembles") };
    for (const name of ["zk", "absent"]) {
      const call = as(tokens.none, `${SHOP}/${name}`).call("session", {});
      await expect(call).rejects.toMatchObject(refusal);
    }
    await expect(remove(tokens.none)).rejects.toMatchObject(refusal);
    expect(await listFor(tokens.none)).toEqual([]);
    const absent = as(tokens.look, `${SHOP}/absent`).call("session", {});
    await expect(absent).rejects.toMatchObject({ status: 404 });
  });

  test("each role has its rights, and a refusal names the missing one", async () => {
    const [read, edit] = [lack("get ensembles/data"), lack("update ensembles/data")];
    expect(await as(tokens.look).call("session", {})).toEqual({
      name: `system:serviceaccount:${SHOP}:look`,
      ensemble: `${SHOP}/zk`,
      lacks: { read, edit },
    });
    await expect(as(tokens.look).call("previewDeletion", { path: "/a" })).rejects.toThrow(NO_PODS);
    await expect(search(tokens.look)).rejects.toThrow(read);
    await expect(remove(tokens.look)).rejects.toThrow(edit);
    await expect(search(tokens.read)).rejects.toThrow(NO_PODS);
    await expect(remove(tokens.read)).rejects.toThrow(edit);
    await expect(remove(tokens.edit)).rejects.toThrow(NO_PODS);
  });

  test("view, edit and admin give no right to the data", async () => {
    // Kubernetes aggregates the roles after a short delay.
    const lacks = async () => (await as(tokens.builtIn).call("session", {})).lacks;
    await expect.poll(async () => Object.keys(await lacks()), POLL).toEqual(["read", "edit"]);
  });

  test("rights end at the namespace, and the console ends at the chart's namespaces", async () => {
    const other = as(tokens.edit, `${BANK}/zk`).call("session", {});
    await expect(other).rejects.toThrow(lack("get ensembles", BANK));
    expect(await listFor(tokens.edit)).toEqual([`${SHOP}/strict`, `${SHOP}/zk`]);
    expect(await listFor(tokens.everywhere)).toEqual([
      `${BANK}/zk`,
      `${SHOP}/strict`,
      `${SHOP}/zk`,
    ]);
    const uncovered = as(tokens.everywhere, `${UNCOVERED}/zk`).call("session", {});
    await expect(uncovered).rejects.toThrow(`does not cover the namespace ${UNCOVERED}`);
  });

  test("a right that is taken away ends without a new login", async () => {
    const token = await addUser(SHOP, "leaver", role("edit"));
    const lacks = () =>
      as(token)
        .call("session", {})
        .then((it) => it.lacks, String);
    await expect.poll(lacks, POLL).toEqual({});
    await kubectl(`delete rolebinding leaver-0 -n ${SHOP}`);
    await expect.poll(lacks, POLL).toContain(lack("get ensembles"));
  });

  test("a relay can give up rights, and gains none", async () => {
    const lacksOf = async (token: string, lacks: string): Promise<unknown> => {
      const headers = { "ensemble-token": token, "ensemble-lacks": lacks };
      const response = await post(`/ensembles/${SHOP}/zk/api/session`, headers);
      return ((await response.json()) as { result: { lacks: object } }).result.lacks;
    };
    expect(await lacksOf(tokens.edit, "edit=Only+look")).toEqual({ edit: "Only look" });
    expect(await lacksOf(tokens.read, "edit=")).toEqual({ edit: lack("update ensembles/data") });
  });

  test("the console can read no Secret, and users reach only its Service", async () => {
    const may = async (account: string, what: string): Promise<boolean> => {
      const line = `auth can-i ${what} --as system:serviceaccount:${account}`;
      return (await run("kubectl", line.split(" "))).code === 0;
    };
    const [own, user] = [`${HOME}:${SERVICE}`, `${SHOP}:none`];
    const answers = await Promise.all([
      may(own, `list pods -n ${SHOP}`),
      may(user, `create services/${SERVICE}:http --subresource=proxy -n ${HOME}`),
      may(own, `list pods -n ${UNCOVERED}`),
      may(own, `get secrets -n ${SHOP}`),
      may(own, `create ensemblebackups -n ${SHOP}`),
      may(user, `create services/ensemble-operator:http --subresource=proxy -n ${HOME}`),
    ]);
    expect(answers).toEqual([true, true, false, false, false, false]);
  });

  test("names the fix if the members demand a certificate", async () => {
    const tls = {
      enabled: true,
      stage: "Required",
      clientAuthentication: "Need",
      plaintext: false,
    };
    await setStatus("ensemble strict", { tls });
    await kubectl(`create configmap strict-ca-bundle -n ${SHOP} --from-literal=ca.crt=`);
    await expect(
      as(tokens.look, `${SHOP}/strict`).call("previewDeletion", { path: "/a" }),
    ).rejects.toThrow("Let its ServiceAccount get the Secret strict-member-tls");
  });

  test("shows backups from their objects, and what the caller may not do with them", async () => {
    const before = await as(tokens.edit).call("backups", {});
    expect(JSON.stringify(before)).toContain("This Ensemble has no backups");
    await apply(
      object("EnsembleBackupStore", SHOP, "disk", { volume: { claimName: "disk" } }),
      object("EnsembleBackupSchedule", SHOP, "zk", { ensemble: "zk", store: "disk" }),
    );
    const from = "2026-12-18T14:00:00Z";
    await setStatus("ensemblebackupschedule zk", { phase: "Archiving", archive: "a", from });
    expect(await as(tokens.edit).call("backups", {})).toMatchObject({
      archive: "a",
      ranges: [{ fromMs: Date.parse(from) }],
      cannot: {
        backUp: lack("create ensemblebackups"),
        read: expect.stringContaining(lack("create pods/exec")) as string,
      },
      fullRestore: `kubectl ensemble restore zk -n ${SHOP} --store disk`,
    });
    await expect(as(tokens.edit).call("backUp", {})).rejects.toThrow(
      lack("create ensemblebackups"),
    );
    expect(await kubectl(`get ensemblebackups -n ${SHOP} -o name`)).toBe("");
  });

  test("the plugin runs its own console for a user with a client certificate", async () => {
    await setStatus("ensemble zk", { operator: `${HOME}/ensemble-operator` });
    const plugin = await startPlugin(null, `zk -n ${SHOP} --read-only`);
    const name = await kubectl("auth whoami -o jsonpath={.status.userInfo.username}");
    expect(await plugin.call("session", {})).toMatchObject({
      name,
      lacks: { edit: "This console was started with --read-only" },
    });
    expect(plugin.log).toContain("requires token authentication. The console runs on this machine");
    const stranger = new ConsoleAddress(`${plugin.origin}/#token=${tokens.edit}`);
    await expect(stranger.call("session", {})).rejects.toMatchObject({ status: 401 });
  });

  test("the plugin takes no Service in the user's namespace for the chart's console", async () => {
    await kubectl(`create service clusterip ${SERVICE} --tcp=2180 -n ${SHOP}`);
    await setStatus("ensemble zk", { operator: `${SHOP}/ensemble-operator` });
    const plugin = await startPlugin(tokens.builtIn, `zk -n ${SHOP}`);
    expect((await plugin.call("session", {})).lacks.read).toBe(lack("get ensembles/data"));
    expect(plugin.log).toContain("The operator's chart has no console that you can access");
  });
});
