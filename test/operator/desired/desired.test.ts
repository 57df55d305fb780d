import { describe, expect, test } from "vitest";
import {
  buildNetworkPolicy,
  buildPodDisruptionBudget,
  buildServices,
  type SpecObject,
} from "../../../src/operator/index.ts";
import { buildEgressPolicies } from "../../../src/operator/desired/egress-policies.ts";
import { INSTALLATION, MEMBERS, ownerWith } from "./support/owner.ts";

function serviceNamed(services: readonly SpecObject[], name: string): SpecObject {
  return services.find(({ metadata }) => metadata.name === name)!;
}

describe("every object of an ensemble", () => {
  test("is in the ensemble's namespace, has its labels, and is owned by the ensemble", () => {
    const owner = ownerWith({ service: { external: {} }, observers: 1 });
    const objects = [
      ...buildServices(owner),
      buildNetworkPolicy(owner, INSTALLATION)!,
      buildPodDisruptionBudget(owner, 3)!,
    ];
    expect(objects).toHaveLength(8);
    for (const { metadata } of objects) {
      expect(metadata).toMatchObject({
        namespace: "prod",
        labels: { ...MEMBERS, "app.kubernetes.io/managed-by": "ensemble-operator" },
        ownerReferences: [{ kind: "Ensemble", name: "demo", uid: "abc", controller: true }],
      });
    }
  });
});

describe("buildServices()", () => {
  test("builds a headless Service that names members before they are ready", () => {
    const service = serviceNamed(buildServices(ownerWith()), "demo-members");
    expect(service.spec).toMatchObject({
      clusterIP: "None",
      publishNotReadyAddresses: true,
      selector: MEMBERS,
      ports: [
        { name: "client", port: 2181 },
        { name: "quorum", port: 2888 },
        { name: "election", port: 3888 },
        { name: "metrics", port: 7000 },
      ],
    });
  });

  test("builds the client Service as the spec describes it", () => {
    const client = {
      type: "LoadBalancer",
      port: 2182,
      nodePort: 30_181,
      annotations: { a: "b" },
      loadBalancerClass: "internal",
      loadBalancerSourceRanges: ["10.0.0.0/8"],
    };
    const service = serviceNamed(buildServices(ownerWith({ service: { client } })), "demo");
    expect(service.metadata.annotations).toEqual({ a: "b" });
    expect(service.spec).toEqual({
      type: "LoadBalancer",
      selector: MEMBERS,
      ports: [
        {
          name: "client",
          port: 2182,
          targetPort: "client",
          protocol: "TCP",
          appProtocol: "tcp",
          nodePort: 30_181,
        },
      ],
      loadBalancerClass: "internal",
      loadBalancerSourceRanges: ["10.0.0.0/8"],
    });
  });

  test("uses the members' own client port in the headless Service", () => {
    const owner = ownerWith({ service: { client: { port: 2182 } } });
    const portsOf = (clientPort?: number): unknown => {
      const { spec } = serviceNamed(buildServices(owner, clientPort), "demo-members");
      return (spec as { ports: unknown }).ports;
    };
    expect(portsOf()).toContainEqual(expect.objectContaining({ name: "client", port: 2181 }));
    expect(portsOf(2190)).toContainEqual(expect.objectContaining({ name: "client", port: 2190 }));
  });

  test("omits the fields that the spec does not set", () => {
    const service = serviceNamed(buildServices(ownerWith()), "demo");
    expect(Object.keys(service.spec).sort()).toEqual(["ports", "selector", "type"]);
    expect(JSON.stringify(service)).not.toContain("nodePort");
  });

  test("builds a Service for each member only if the spec requests external access", () => {
    expect(buildServices(ownerWith())).toHaveLength(2);
    const services = buildServices(
      ownerWith({ replicas: 2, observers: 1, service: { external: { type: "NodePort" } } }),
    ).slice(2);
    expect(services.map(({ metadata }) => metadata.name)).toEqual([
      "demo-0-external",
      "demo-1-external",
      "demo-observers-0-external",
    ]);
    expect(services[2]!.spec).toMatchObject({
      type: "NodePort",
      externalTrafficPolicy: "Local",
      selector: { ...MEMBERS, "statefulset.kubernetes.io/pod-name": "demo-observers-0" },
    });
  });
});

describe("buildPodDisruptionBudget()", () => {
  test.each([3, 4, 5, 7])("allows eviction of one of %i voters at a time", (voters) => {
    expect(buildPodDisruptionBudget(ownerWith(), voters)!.spec).toMatchObject({
      maxUnavailable: 1,
      unhealthyPodEvictionPolicy: "IfHealthyBudget",
    });
  });

  test.each([1, 2])("returns null for %i voters, so that their nodes can be drained", (voters) => {
    expect(buildPodDisruptionBudget(ownerWith(), voters)).toBeNull();
  });

  test("returns null if the spec disables it", () => {
    const owner = ownerWith({ podDisruptionBudget: { enabled: false } });
    expect(buildPodDisruptionBudget(owner, 3)).toBeNull();
  });
});

describe("buildNetworkPolicy()", () => {
  interface Rule {
    readonly ports: readonly { port: number | string; protocol: string }[];
    readonly from?: readonly object[];
  }

  function fromOf(port: number | string, spec: object = {}): readonly object[] | undefined {
    const { ingress } = buildNetworkPolicy(ownerWith(spec), INSTALLATION)!.spec as {
      ingress: Rule[];
    };
    const rules = ingress.filter(({ ports }) => ports.some((at) => at.port === port));
    expect(rules).toHaveLength(1);
    return rules[0]!.from;
  }

  const [OPERATOR, CONSOLE] = ["ensemble-operator", "ensemble-console"].map((name) => {
    const own = { key: "kubernetes.io/metadata.name", operator: "In", values: ["ensemble-system"] };
    return {
      namespaceSelector: { matchExpressions: [own] },
      podSelector: { matchLabels: { "app.kubernetes.io/name": name } },
    };
  });

  test("restricts incoming connections to the members' pods", () => {
    expect(buildNetworkPolicy(ownerWith(), INSTALLATION)!.spec).toMatchObject({
      podSelector: { matchLabels: MEMBERS },
      policyTypes: ["Ingress"],
    });
  });

  const ARCHIVERS = { podSelector: { matchLabels: { "ensemble.dev/archives": "demo" } } };

  test("lets only members connect to the election port", () => {
    expect(fromOf(3888)).toEqual([{ podSelector: { matchLabels: MEMBERS } }]);
  });

  test.each([2888, 2191])("lets members and archivers follow a server at port %i", (port) => {
    expect(fromOf(port, { config: { observerMasterPort: "2191" } })).toEqual([
      { podSelector: { matchLabels: MEMBERS } },
      ARCHIVERS,
    ]);
  });

  test("lets only the operator and the console connect to the admin port", () => {
    expect(fromOf(8080)).toEqual([OPERATOR, CONSOLE]);
  });

  test("lets everybody connect as a client, or only our own pods and the clients in the spec", () => {
    expect(fromOf("client")).toBeUndefined();
    const clients = [{ namespaceSelector: { matchLabels: { team: "a" } } }];
    const spec = { networkPolicy: { clients }, service: { client: { port: 2182 } } };
    // The port that pods declare, and those that members of the first build of 0.1.0 may use.
    for (const port of ["client", 2181, 2182]) {
      expect(fromOf(port, spec)).toEqual([...clients, OPERATOR, CONSOLE, ARCHIVERS]);
    }
  });

  test("lets everybody read metrics, or only the operator and the sources in the spec", () => {
    expect(fromOf(7000)).toBeUndefined();
    const monitoring = [{ podSelector: {} }];
    expect(fromOf(7000, { networkPolicy: { monitoring } })).toEqual([...monitoring, OPERATOR]);
  });

  test("returns null if the spec disables it", () => {
    expect(
      buildNetworkPolicy(ownerWith({ networkPolicy: { enabled: false } }), INSTALLATION),
    ).toBeNull();
  });
});

test("connections from pods are restricted only if the spec has rules for them", () => {
  const egress = [{ ports: [{ port: 443 }] }];
  expect(buildEgressPolicies(ownerWith())).toEqual([]);
  expect(buildEgressPolicies(ownerWith({ networkPolicy: { enabled: false, egress } }))).toEqual([]);
  const pods = [MEMBERS, { "ensemble.dev/archives": "demo" }].map((matchLabels) => {
    return { podSelector: { matchLabels } };
  });
  const rules = [
    { ports: expect.arrayContaining([{ port: 53, protocol: "UDP" }]) as object },
    { to: pods },
    ...egress,
  ];
  expect(
    buildEgressPolicies(ownerWith({ networkPolicy: { egress } })).map(({ spec }) => spec),
  ).toEqual(pods.map((selector) => ({ ...selector, policyTypes: ["Egress"], egress: rules })));
});
