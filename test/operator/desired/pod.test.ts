/** The template of all pods, and what users add to it. */
import { describe, expect, test } from "vitest";
import type { PodAdditions } from "../../../src/operator/api/pod-additions.ts";
import { findPodProblems } from "../../../src/operator/container-problems.ts";
import { findAdditionProblems } from "../../../src/operator/desired/addition-problems.ts";
import { RESERVED_IN_BACKUPS, buildBackupPod } from "../../../src/operator/desired/backup-pods.ts";
import {
  RESERVED_IN_MEMBERS,
  buildPodTemplate,
} from "../../../src/operator/desired/pod-template.ts";
import { buildProbeJob } from "../../../src/operator/desired/probe-job.ts";
import { ownerWith } from "./support/owner.ts";

interface Pod {
  readonly metadata: object;
  readonly spec: {
    readonly volumes: readonly { readonly name: string }[];
    readonly containers: readonly [Required<Pick<PodAdditions, "env" | "volumeMounts">>];
  };
}

const TLS = {
  enabled: true,
  stage: "Required",
  clientAuthentication: "Want",
  plaintext: true,
} as const;

const ADDITIONS = {
  env: [{ name: "TZ", value: "UTC" }],
  secrets: [{ name: "disk.keys" }],
  volumes: [{ name: "realm", configMap: { name: "realm" } }],
  volumeMounts: [{ name: "realm", mountPath: "/etc/krb5.conf", subPath: "krb5.conf" }],
};

/** Returns a member's pod with all that the operator can put into it. */
function memberPod(podTemplate: object): Pod {
  const { ensemble } = ownerWith({ podTemplate, storage: { logVolume: { size: "1Gi" } } });
  const options = { image: "ensemble:1", args: [], configMapName: "c", configHash: "h" };
  const withTls = { ...ensemble, status: { tls: TLS } };
  return buildPodTemplate(withTls, { ...options, component: "member" }) as Pod;
}

/** The same for backups. */
function backupPod(ofStore: PodAdditions, ofEnsemble: object = {}): Pod {
  const spec = { volume: { claimName: "a" }, recipients: [], podTemplate: ofStore };
  return buildBackupPod({
    ensemble: ownerWith({ podTemplate: ofEnsemble }).ensemble,
    image: "ensemble:1",
    instance: "demo-archiver",
    store: { name: "near", spec },
    args: () => [],
    restartPolicy: "Always",
    identitySecretName: "identity",
    hasTls: true,
    isServing: true,
  }) as Pod;
}

describe.each([
  ["a member", memberPod, RESERVED_IN_MEMBERS],
  ["a backup", backupPod, RESERVED_IN_BACKUPS],
] as const)("The pod of %s", (_, podWith, reserved) => {
  test("gets variables, Secrets and volumes after its own", () => {
    const { containers, volumes } = podWith(ADDITIONS).spec;
    expect(containers[0].env.at(-1)).toEqual({ name: "TZ", value: "UTC" });
    expect(containers[0].volumeMounts.slice(-2)).toEqual([
      { name: "ensemble-secret-0", mountPath: "/etc/ensemble-secrets/disk.keys", readOnly: true },
      ...ADDITIONS.volumeMounts,
    ]);
    expect(volumes.slice(-2)).toEqual([
      { name: "ensemble-secret-0", secret: { secretName: "disk.keys", defaultMode: 0o440 } },
      ...ADDITIONS.volumes,
    ]);
    expect(findAdditionProblems(ADDITIONS, reserved)).toEqual([]);
  });

  test("lets no addition take one of its own names or folders", () => {
    const [{ env, volumeMounts }] = podWith({ secrets: ADDITIONS.secrets }).spec.containers;
    const mounting = (name: string, mountPath: string): PodAdditions => {
      return { volumes: [{ name, emptyDir: {} }], volumeMounts: [{ name, mountPath }] };
    };
    const attempts = [
      ...env.map(({ name }) => ({ env: [{ name, value: "" }] })),
      ...volumeMounts.flatMap(({ name, mountPath }) => [
        mounting(name, "/free"),
        ...["", "/below", "/..", "/./"].map((end) => mounting("free", `${mountPath}${end}`)),
      ]),
    ];
    const accepted = attempts.filter((one) => findAdditionProblems(one, reserved).length !== 1);
    expect(accepted).toEqual([]);
  });
});

test("members and backups share their labels, priority and restrictions, but not their keys", () => {
  const shared = {
    priorityClassName: "high",
    runtimeClassName: "sandbox",
    schedulerName: "other",
  };
  const marks = { labels: { team: "a" }, annotations: { note: "b" } };
  const podTemplate = { ...shared, ...marks, ...ADDITIONS, runAsUser: 7 };
  for (const pod of [memberPod(podTemplate), backupPod({}, podTemplate)]) {
    expect(pod).toMatchObject({
      metadata: marks,
      spec: {
        ...shared,
        securityContext: { runAsUser: 7, runAsNonRoot: true },
        containers: [{ securityContext: { readOnlyRootFilesystem: true } }],
      },
    });
  }
  expect(JSON.stringify(backupPod({}, podTemplate))).not.toContain("disk.keys");
});

test.each<[PodAdditions, string]>([
  [{ env: [{ name: "A" }, { name: "A" }] }, "env: expected 'A' only once"],
  [{ secrets: [{ name: "a" }, { name: "a" }] }, "secrets: expected 'a' only once"],
  [
    { env: [{ name: "A", value: "", valueFrom: {} }] },
    "env.0: expected either value or valueFrom, found both",
  ],
  [{ volumes: [{ name: "a" }] }, "volumes.0: expected exactly one of configMap, csi, "],
  [{ volumes: [{ name: "a", emptyDir: {} }] }, "volumes.0: expected an entry 'a' in volumeMounts"],
  [
    { volumeMounts: [{ name: "data", mountPath: "/a" }] },
    "volumeMounts.0.name: expected the name of one of volumes, found 'data'",
  ],
])("%j is refused", (additions, problem) => {
  expect(findAdditionProblems(additions, RESERVED_IN_MEMBERS)).toEqual([
    expect.stringContaining(problem),
  ]);
});

test("a volume that the restricted standard forbids is refused", () => {
  const volumes = [{ name: "host", hostPath: { path: "/" } }];
  expect(() => ownerWith({ podTemplate: { volumes } })).toThrow(
    "volumes.0.hostPath: unknown field",
  );
});

describe("Sidecars, init containers and DNS settings", () => {
  const AGENT = { name: "agent", image: "agent:1", resources: { requests: { cpu: "50m" } } };
  const FETCH = { name: "fetch", image: "fetch:1", resources: { requests: { memory: "1Gi" } } };
  const CONTAINERS = { sidecars: [AGENT], initContainers: [FETCH] };
  const DNS = {
    dnsConfig: { searches: ["corp.example"] },
    hostAliases: [{ ip: "192.0.2.1", hostnames: ["kdc"] }],
  };
  const securityContext = {
    allowPrivilegeEscalation: false,
    readOnlyRootFilesystem: true,
    capabilities: { drop: ["ALL"] },
  };
  const probePod = (podTemplate: object, additions?: PodAdditions) => {
    const place = { pod: "demo-2", apartFrom: [], zones: [], scheduled: [], question: "" };
    const options = { ...place, component: "member", image: "ensemble:1", additions } as const;
    return (buildProbeJob(ownerWith({ podTemplate }), options).spec as { template: Pod }).template;
  };
  const problemsOf = (podTemplate: object, config = {}) =>
    findPodProblems(ownerWith({ podTemplate, config }).ensemble);

  test("members get restricted init containers, and then native sidecars", () => {
    const sidecars = [{ ...AGENT, securityContext: { runAsUser: 7 } }];
    expect(memberPod({ ...CONTAINERS, sidecars }).spec).toHaveProperty("initContainers", [
      { ...FETCH, securityContext },
      { ...AGENT, restartPolicy: "Always", securityContext: { ...securityContext, runAsUser: 7 } },
    ]);
  });

  test("pods without them have none of their fields", () => {
    const empty = { sidecars: [], initContainers: [], hostAliases: [] };
    for (const podWith of [memberPod, probePod, (given: object) => backupPod({}, given)]) {
      expect(JSON.stringify(podWith(empty))).toBe(JSON.stringify(podWith({})));
      expect(JSON.stringify(podWith({}))).not.toMatch(/initContainers|dnsConfig|hostAliases/u);
    }
  });

  test("backups inherit the DNS settings unless their store has its own, and no container", () => {
    expect(memberPod(DNS).spec).toMatchObject(DNS);
    expect(backupPod({}, DNS).spec).toMatchObject(DNS);
    const own = { env: [], dnsConfig: { nameservers: ["192.0.2.2"] } };
    expect(backupPod(own, DNS).spec).toHaveProperty("dnsConfig", own.dnsConfig);
    expect(backupPod({}, CONTAINERS)).toEqual(backupPod({}));
  });

  test("a probe has their requests, but runs none of them", () => {
    const sidecars = [{ ...AGENT, env: [{ name: "TOKEN", value: "a" }] }];
    const standIn = { image: "ensemble:1", imagePullPolicy: "IfNotPresent", securityContext };
    expect(probePod({ ...CONTAINERS, sidecars }).spec).toHaveProperty("initContainers", [
      { ...FETCH, ...standIn, command: ["true"] },
      { ...AGENT, ...standIn, command: ["sleep", "infinity"], restartPolicy: "Always" },
    ]);
  });

  test("a dry run has the real containers, and a data volume for them to mount", () => {
    expect(probePod(CONTAINERS, CONTAINERS).spec).toMatchObject({
      initContainers: [FETCH, AGENT],
      volumes: [{ name: "data" }],
    });
  });

  const mount = (name: string, more = {}) => ({
    volumeMounts: [{ name, mountPath: "/a", ...more }],
  });

  test("they may read the data, and have volumes that the member does not mount", () => {
    const sidecars = [{ ...AGENT, ...mount("data", { readOnly: true }) }];
    const initContainers = [{ ...FETCH, ...mount("work"), ports: [{ containerPort: 9000 }] }];
    const volumes = [{ name: "work", emptyDir: {} }];
    expect(problemsOf({ sidecars, initContainers, volumes })).toEqual([]);
  });

  const KEYS = ": expected no use of Secret demo-own-ca, which has the operator's private keys";

  test.each<[object, string]>([
    [{ name: "ensemble" }, ".name: expected another name, because 'ensemble' is reserved"],
    [{ name: "restore-wait" }, ".name: expected another name"],
    [{ readinessProbe: {} }, ".readinessProbe: expected none"],
    [{ ports: [{ containerPort: 2181 }] }, ".ports.0.containerPort: expected another"],
    [{ ports: [{ containerPort: 8080 }] }, ".ports.0.containerPort: expected another"],
    [{ ports: [{ containerPort: 2191 }] }, ".ports.0.containerPort: expected another"],
    [{ ports: [{ name: "metrics", containerPort: 9000 }] }, ".ports.0.name: expected another"],
    [mount("data"), ".volumeMounts.0.readOnly: expected true"],
    [mount("log", { readOnly: true }), ".volumeMounts.0.name: expected data or one of volumes"],
    [mount("config"), ".volumeMounts.0.name: expected data or one of volumes, found 'config'"],
    [mount("member-tls", { readOnly: true }), ".volumeMounts.0.name: expected data or one of"],
    [{ envFrom: [{ secretRef: { name: "demo-own-ca" } }] }, KEYS],
    [{ envFrom: [{ secretRef: { name: "demo-member-tenants" } }] }, ": expected no use of Secret"],
    [{ env: [{ name: "A", valueFrom: { secretKeyRef: { name: "demo-own-ca" } } }] }, KEYS],
  ])("%j is refused", (fields, problem) => {
    for (const field of ["sidecars", "initContainers"]) {
      const podTemplate = { [field]: [{ ...AGENT, ...fields }] };
      expect(problemsOf(podTemplate, { observerMasterPort: 2191 })).toEqual([
        expect.stringContaining(`spec.podTemplate.${field}.0${problem}`),
      ]);
    }
  });

  test("the port for outside clients is reserved only if members listen on it", () => {
    const podTemplate = { sidecars: [{ ...AGENT, ports: [{ containerPort: 2183 }] }] };
    const service = { external: { advertisedHost: "{pod}.zk.example.com" } };
    expect(problemsOf(podTemplate)).toEqual([]);
    expect(findPodProblems(ownerWith({ podTemplate, service }).ensemble)).toEqual([
      expect.stringContaining("containerPort: expected another, because members use 2183"),
    ]);
  });

  test("a name used twice, a writable log and private keys in a volume are refused", () => {
    const volumes = [
      { name: "a", projected: { sources: [{ secret: { name: "demo-member-tls" } }] } },
    ];
    const podTemplate = {
      volumes,
      initContainers: [{ ...AGENT, ...mount("log") }],
      sidecars: [{ ...AGENT, ...mount("a") }],
    };
    const { ensemble } = ownerWith({ podTemplate, storage: { logVolume: { size: "1Gi" } } });
    expect(findPodProblems(ensemble)).toEqual([
      expect.stringContaining("initContainers.0.name: expected another name"),
      expect.stringContaining("initContainers.0.volumeMounts.0.readOnly: expected true"),
      expect.stringContaining("sidecars.0: expected no use of Secret demo-member-tls"),
    ]);
  });

  test.each<[object, string]>([
    [{ securityContext: { privileged: true } }, "securityContext.privileged: unknown field"],
    [{ securityContext: { runAsUser: 0 } }, "securityContext.runAsUser: expected a whole number"],
    [{ ports: [{ containerPort: 1, hostPort: 1 }] }, "ports.0.hostPort: unknown field"],
    [{ volumeMounts: "data" }, "volumeMounts: expected a list"],
    [{ envFrom: [null] }, "envFrom.0: expected an object"],
  ])("%j is invalid", (fields, problem) => {
    expect(() => problemsOf({ sidecars: [{ ...AGENT, ...fields }] })).toThrow(
      `sidecars.0.${problem}`,
    );
  });

  test.each([[null], [7], ["text"], [[null]], [{ name: {} }]])(
    "Kubernetes gets to judge a nested %j",
    (odd) => {
      const env = [{ name: "A", valueFrom: { secretKeyRef: odd } }];
      const agent = { ...AGENT, env, envFrom: [{ secretRef: odd }], resources: { requests: odd } };
      const podTemplate = { sidecars: [agent], dnsConfig: { options: odd } };
      expect(problemsOf(podTemplate)).toEqual([]);
      for (const podWith of [memberPod, probePod])
        expect(podWith(podTemplate).spec).toHaveProperty(
          "initContainers.0.resources.requests",
          odd,
        );
    },
  );
});
