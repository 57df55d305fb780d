/** Who may connect as a client, for each way to expose an ensemble. */
import { expect, test } from "vitest";
import { buildServices } from "../../../src/operator/desired/index.ts";
import { clientPeers } from "../../../src/operator/desired/network-policy.ts";
import { findOpenServices } from "../../../src/operator/reconcile/open-services.ts";
import { ownerWith } from "./support/owner.ts";

const NEW = { accessDefaults: true };
const OLD = { acceptedSpec: "{}" };

const RANGE = "192.0.2.0/24";
const BLOCK = { ipBlock: { cidr: RANGE } };
const OWN = { podSelector: {} };
const BALANCER = { type: "LoadBalancer" };
const RANGED = { ...BALANCER, loadBalancerSourceRanges: [RANGE] };
const NODE_PORT = { type: "NodePort" };
const POLICY = { networkPolicy: { clients: [BLOCK] } };
const MUTUAL = { tls: { client: {} } };

const enforcing = (schemes: string) => ({
  config: { "enforce.auth.enabled": true, "enforce.auth.schemes": schemes },
});
const problemsOf = (spec: object, status?: object) =>
  findOpenServices(ownerWith(spec, status).ensemble);

const WAYS = ["client", "external"].flatMap((field) =>
  [BALANCER, NODE_PORT].map(({ type }) => ({ field, type, service: { [field]: { type } } })),
);

test.for(WAYS)("an unguarded $type in service.$field is refused", ({ field, type, service }) => {
  const insufficient = [
    {},
    { networkPolicy: { enabled: false, clients: [BLOCK] } },
    { tls: { client: { plaintext: true } } },
    { tls: { client: { clientAuthentication: "Want" } } },
    enforcing("super,digest"),
    enforcing("ip"),
  ];
  for (const spec of insufficient) {
    for (const status of [NEW, OLD]) {
      const [problem] = problemsOf({ ...spec, service }, status);
      expect(problem).toContain(`spec.service.${field}: a ${type} Service`);
      expect(problem?.includes("loadBalancerSourceRanges")).toBe(type === "LoadBalancer");
    }
  }
});

test.for(WAYS)("a $type in service.$field is accepted with a guard", ({ service }) => {
  for (const spec of [POLICY, MUTUAL, enforcing("super")])
    expect(problemsOf({ ...spec, service }, NEW)).toEqual([]);
});

test.for(WAYS)("an open $type in service.$field stays, but no other joins it", (way) => {
  const { service } = way;
  const status = { acceptedSpec: JSON.stringify({ service }) };
  expect(problemsOf({ service, replicas: 5 }, status)).toEqual([]);
  expect(problemsOf({ service })).toEqual([]);
  for (const other of WAYS.filter((one) => one !== way))
    expect(problemsOf({ service: { ...service, ...other.service } }, status)).toHaveLength(1);
});

test("a guard cannot be removed from an external Service", () => {
  const acceptedSpec = JSON.stringify({ service: { external: RANGED } });
  expect(problemsOf({ service: { external: RANGED } }, { acceptedSpec })).toEqual([]);
  expect(problemsOf({ service: { external: BALANCER } }, { acceptedSpec })).toHaveLength(1);
});

const NEEDED = { enabled: true, stage: "Required", clientAuthentication: "Need", plaintext: false };
const LOGIN = enforcing("super");

/** Returns the status of three members that run with `spec`. */
const running = (spec: object, more: object = {}) => ({
  ...NEW,
  ...{ phase: "Running", replicas: 3, updatedReplicas: 3, acceptedSpec: JSON.stringify(spec) },
  ...more,
});

test.for(WAYS)("a $type in service.$field waits until members authenticate", ({ service }) => {
  const pending: [spec: object, status: object][] = [
    [LOGIN, running({})],
    [LOGIN, running(LOGIN, { updatedReplicas: 2 })],
    [MUTUAL, running({})],
    [MUTUAL, running(MUTUAL, { tls: { ...NEEDED, plaintext: true } })],
    [MUTUAL, running(MUTUAL, { tls: { ...NEEDED, stage: "Accepting" } })],
    [MUTUAL, running(MUTUAL, { tls: NEEDED, updatedReplicas: 2 })],
    [MUTUAL, running({ ...LOGIN, service })],
    [MUTUAL, { ...NEW, phase: "Importing", tls: { ...NEEDED, stage: "Accepting" } }],
  ];
  for (const [spec, status] of pending)
    expect(problemsOf({ ...spec, service }, status).join()).toContain("leave it out until");
  const guarded: [spec: object, status: object][] = [
    [LOGIN, running(LOGIN)],
    [MUTUAL, running(MUTUAL, { tls: NEEDED })],
    [MUTUAL, { ...NEW, phase: "Forming", tls: NEEDED }],
    [LOGIN, running({ ...LOGIN, service }, { updatedReplicas: 0 })],
    [LOGIN, running({ service })],
    [{ ...LOGIN, ...POLICY }, running({})],
    [{ ...LOGIN, ...POLICY }, running({ ...POLICY, service })],
  ];
  for (const [spec, status] of guarded)
    expect(problemsOf({ ...spec, service }, status)).toEqual([]);
  expect(problemsOf({ service }, running({ ...LOGIN, service }))).toHaveLength(1);
});

test("a policy does not guard an older client Service, which hides the clients' addresses", () => {
  const [problem] = problemsOf({ ...POLICY, service: { client: NODE_PORT } }, OLD);
  expect(problem).toMatch(/data\. Require client authentication/u);
  expect(problemsOf({ ...POLICY, service: { external: NODE_PORT } }, OLD)).toEqual([]);
});

const IMPORT = { bootstrap: { import: { servers: ["old:2181"] } } };
const IMPORTED = { ...NEW, openForImport: true, firstId: 4 };

test.for<[string, object, object, object[] | null, string?]>([
  ["a new ensemble", {}, NEW, [OWN]],
  ["an older one", {}, OLD, null],
  ["an import", IMPORT, IMPORTED, null],
  ["a former import", {}, IMPORTED, null],
  ["a restore from its archive", {}, { ...NEW, firstId: 4 }, [OWN]],
  ["an import with clients", { ...IMPORT, ...POLICY }, IMPORTED, [BLOCK]],
  ["mutual TLS alone", MUTUAL, NEW, [OWN]],
  ["per-member ranges", { service: { external: RANGED } }, NEW, [OWN, BLOCK]],
  ["client ranges", { service: { client: RANGED } }, NEW, [OWN, BLOCK], "Local"],
  ["older client ranges", { service: { client: RANGED } }, OLD, null],
  ["client ranges and clients", { ...POLICY, service: { client: RANGED } }, NEW, [BLOCK]],
  ["a NodePort", { ...POLICY, service: { client: NODE_PORT } }, NEW, [BLOCK], "Local"],
  ["an older NodePort", { ...POLICY, service: { client: NODE_PORT } }, OLD, [BLOCK]],
  ["a NodePort with mutual TLS", { ...MUTUAL, service: { client: NODE_PORT } }, NEW, null],
  ["one with both", { ...LOGIN, ...POLICY, service: { client: NODE_PORT } }, NEW, [BLOCK], "Local"],
])("the clients of %s", ([, spec, status, peers, trafficPolicy]) => {
  const owner = ownerWith(spec, status);
  expect(clientPeers(owner.ensemble)).toEqual(peers);
  expect(Reflect.get(buildServices(owner)[1]!.spec, "externalTrafficPolicy")).toBe(trafficPolicy);
});
