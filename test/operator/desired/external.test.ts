import { expect, test } from "vitest";
import { buildNetworkPolicy, buildServices } from "../../../src/operator/desired/index.ts";
import { findUnusedFields } from "../../../src/operator/index.ts";
import { findUnsupported } from "../../../src/operator/reconcile/unsupported.ts";
import { INSTALLATION, ownerWith } from "./support/owner.ts";

const advertisedHost = "{pod}.zk.example.com";

test("annotations can name each member", () => {
  const external = { annotations: { hostname: advertisedHost } };
  const services = buildServices(ownerWith({ replicas: 1, observers: 1, service: { external } }));
  expect(services.slice(2).map(({ metadata }) => metadata.annotations)).toEqual([
    { hostname: "demo-0.zk.example.com" },
    { hostname: "demo-observers-0.zk.example.com" },
  ]);
});

test("the external port is in the NetworkPolicy's rule for clients, and in no other", () => {
  const networkPolicy = { clients: [{ ipBlock: { cidr: "192.0.2.0/24" } }] };
  const rulesWith = (external: object, port: number) => {
    const { spec } = buildNetworkPolicy(
      ownerWith({ networkPolicy, service: { external } }),
      INSTALLATION,
    )!;
    const { ingress } = spec as { ingress: { ports: { port: unknown }[] }[] };
    return ingress.filter(({ ports }) => ports.some((one) => one.port === port));
  };
  expect(rulesWith({ advertisedHost }, 2183)).toEqual(rulesWith({ advertisedHost }, 2181));
  expect(rulesWith({}, 2183)).toEqual([]);
});

test.for([undefined, "PreferDualStack"])(
  "Services have the ipFamilyPolicy %s",
  (ipFamilyPolicy) => {
    const services = buildServices(ownerWith({ service: { ipFamilyPolicy, external: {} } }));
    const policies = services.map(({ spec }) => Reflect.get(spec, "ipFamilyPolicy") as unknown);
    expect(policies).toEqual(Array.from({ length: 5 }, () => ipFamilyPolicy));
  },
);

test.for(["zk.example.com", "{pod}.com", "zk.{pod}.example.com", "{pod}.example.com:2181"])(
  "the advertisedHost %s is refused",
  (host) => {
    expect(() => ownerWith({ service: { external: { advertisedHost: host } } })).toThrow(
      "a DNS name of three or more labels, with {pod} in the first",
    );
  },
);

test.for(["ensemble.externalPort", "ensemble.advertisedAddress.1"])("%s is reserved", (key) => {
  expect(() => ownerWith({ config: { [key]: "2183" } })).toThrow("the operator sets it");
});

test("another port may not be the external one", () => {
  const key = "observerMasterPort";
  const problemsWith = (external: object) => {
    const spec = { config: { [key]: "2183" }, service: { external } };
    return findUnsupported(ownerWith(spec).ensemble, null);
  };
  expect(problemsWith({})).toEqual([]);
  expect(problemsWith({ advertisedHost })).toEqual([expect.stringContaining(`config.${key}`)]);
});

test.for([{}, { advertisedHost }])("an advertised name reaches an unready pod: %o", (external) => {
  const { spec } = buildServices(ownerWith({ service: { external } })).at(-1)!;
  expect("publishNotReadyAddresses" in spec).toBe("advertisedHost" in external);
});

test("'ensemble up' names the fields as unsupported", () => {
  const service = { ipFamilyPolicy: "SingleStack", external: { advertisedHost } };
  expect(findUnusedFields(ownerWith({ service }).ensemble.spec).sort()).toEqual([
    "spec.service.external",
    "spec.service.ipFamilyPolicy",
  ]);
});
