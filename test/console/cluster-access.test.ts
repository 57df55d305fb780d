/** In a cluster, the console gives each user only what Kubernetes RBAC allows that user. */
import { expect, test, vi } from "vitest";
import { ClusterAuthorizer } from "../../src/console/kubernetes/cluster-authorizer.ts";
import { createClusterContext } from "../../src/console/kubernetes/cluster-context.ts";
import { insideCluster } from "../../src/console/kubernetes/transports.ts";
import type { ResourceType } from "../../src/kube/index.ts";
import { requiredHost, tlsEntries } from "../../src/operator/desired/tls.ts";
import { systemTimers as clock } from "../../src/system/index.ts";

interface Review {
  readonly token?: string;
  readonly user?: string;
  readonly resourceAttributes?: Readonly<Record<string, string>>;
}

const [LOOK, READ, EDIT] = [
  "get ensembles zk",
  "get ensembles data zk",
  "update ensembles data zk",
];

/** Ada has `rules` in every namespace. The console's own account may do everything. */
function gateWith(rules: readonly string[], lacks = {}) {
  const object = {
    metadata: { name: "zk", namespace: "shop", uid: "1" },
    spec: { ensemble: "zk", store: "zk", recipients: [], volume: { claimName: "backups" } },
    data: { password: btoa("secret"), [tlsEntries("quorum").trusted]: btoa("quorum") },
    status: { archive: "zk", conditions: [] },
  };
  const review = async (
    { kind }: ResourceType,
    { token, user, resourceAttributes = {} }: Review,
  ) => {
    if (kind === "TokenReview")
      return { authenticated: token === "ada", user: { username: "ada" } };
    const parts = ["verb", "resource", "subresource", "name"].flatMap(
      (key) => resourceAttributes[key] ?? [],
    );
    return {
      allowed: kind !== "SubjectAccessReview" || user !== "ada" || rules.includes(parts.join(" ")),
    };
  };
  const cluster = {
    ...{ namespace: "shop", review, get: async () => object, list: async () => [object] },
    flags: {},
    in: (): object => cluster,
    as: vi.fn((): object => cluster),
  };
  return {
    ...{ cluster, object },
    gate: new ClusterAuthorizer({ cluster: cluster as never, namespaces: ["shop"], lacks, clock }),
  };
}

test("an Ensemble is visible only with a valid token and `get`, in a covered namespace", async () => {
  const [allowed, denied] = [gateWith([LOOK]).gate, gateWith([READ, EDIT]).gate];
  await expect(allowed.check("wrong")).rejects.toMatchObject({ code: "notLoggedIn" });
  await expect(allowed.admit("wrong", "shop/zk")).rejects.toMatchObject({ code: "notLoggedIn" });
  await expect(allowed.admit("ada", "other/zk")).rejects.toMatchObject({ code: "notFound" });
  await expect(denied.admit("ada", "shop/zk")).rejects.toMatchObject({ code: "notAllowed" });
  expect((await allowed.list("ada")).ensembles).toHaveLength(1);
  expect((await denied.list("ada")).ensembles).toEqual([]);
});

test.for([
  { rules: [LOOK], flags: {}, lacks: ["read", "edit"] },
  { rules: [LOOK, READ], flags: {}, lacks: ["edit"] },
  { rules: [LOOK, READ, EDIT], flags: {}, lacks: [] },
  { rules: [LOOK, READ, EDIT], flags: { edit: "read-only" }, lacks: ["edit"] },
])("a user with $rules lacks $lacks", async ({ rules, flags, lacks }) => {
  const { caller } = await gateWith(rules, flags).gate.admit("ada", "shop/zk");
  expect(Object.keys(caller.lacks)).toEqual(lacks);
});

test.for([
  ["create ensemblebackups", "backUp", "read"],
  ["create pods exec", "read", "backUp"],
] as const)(
  "'%s' allows %s with the user's own token, but not %s",
  async ([rule, allowed, denied]) => {
    const { gate, cluster } = gateWith([LOOK, rule]);
    const backups = await (await gate.admit("ada", "shop/zk")).findBackups?.();
    expect(backups).toHaveProperty(allowed, expect.any(Function));
    expect(backups).toHaveProperty([denied, "unknown"]);
    expect(cluster.as).toHaveBeenCalledWith("ada");
  },
);

test("the operator's password serves only a user who may edit, and while they may", async () => {
  const rules = [LOOK, READ, EDIT];
  const { gate } = gateWith(rules);
  const loginsOfAda = async () => {
    const { ensemble } = await gate.admit("ada", "shop/zk");
    return (await ensemble.options.adminLogins?.())?.auth;
  };
  expect(await loginsOfAda()).toHaveLength(1);
  rules.pop();
  await expect.poll(loginsOfAda, { timeout: 10_000 }).toEqual([]);
});

test("the operator's password goes to the admin port by TLS if the members have it", async () => {
  const { cluster, object } = gateWith([]);
  const tlsAt = async (stage: string) => {
    const ensemble = { ...object, spec: { clusterDomain: "k8s" }, status: { tls: { stage } } };
    const target = { cluster, ensemble, name: "zk" } as never;
    const transport = insideCluster(async () => target);
    const logins = await createClusterContext(target, transport, clock).options.adminLogins?.();
    return { tls: logins?.tls, servername: requiredHost(ensemble as never, "quorum") };
  };
  const { tls, servername } = await tlsAt("Required");
  expect(tls).toMatchObject({ ca: "quorum", servername });
  expect((await tlsAt("Off")).tls).toBeUndefined();
});
