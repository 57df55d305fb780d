/** Builds the Ensemble that takes over the old servers, and lists what its user must know. */
import type { Member, Members } from "../../admin/index.ts";
import { formatAddress, isLoopback } from "../../base/index.ts";
import type { Manifest } from "../../kube/index.ts";
import type { QuorumConfig } from "../../wire/index.ts";
import { readEnsemble } from "../api/parse-ensemble.ts";
import { memberHost } from "../desired/member-names.ts";
import { firstFreeSid } from "../plan/import.ts";
import { carrySettings, findDisagreements } from "./carry-settings.ts";
import { findObstacles } from "./find-blockers.ts";
import { finding, type Finding } from "./finding.ts";
import type { OldServer, Settings } from "./read-old-server.ts";
import { sizeMembers, type Sizes } from "./size-members.ts";

/** All that was found out about the old ensemble. */
export interface OldEnsemble extends Members {
  /** The servers that answer, the leader first. */
  readonly servers: readonly OldServer[];
  /** Settings that the servers' own responses lack. */
  readonly more: Settings;
  readonly hasAllSettings: boolean;
  readonly refusals: readonly Finding[];
  readonly hasCredentials: boolean;
}

export interface Adoption {
  readonly manifest: Manifest;
  readonly sizes: Sizes;
  readonly findings: readonly Finding[];
}

export interface Naming {
  readonly name: string;
  readonly namespace?: string | undefined;
}

const VOTERS_MIN = 3;

/** @throws OperatorError if the name is invalid. */
export function planAdoption(old: OldEnsemble, { name, namespace }: Naming): Adoption {
  const { members, config: membership, more, hasCredentials } = old;
  const servers = old.servers.map((one) => ({
    ...one,
    settings: new Map([...more, ...one.settings]),
  }));
  const lines = [...(membership?.servers.values() ?? [])];
  const observers = lines.filter(({ role }) => role === "observer").length;
  const voters = Math.max(1, lines.length - observers);
  const replicas = Math.max(VOTERS_MIN, voters + 1 - (voters % 2));
  const carried = carrySettings(servers[0]?.settings ?? more);
  const sizes = sizeMembers(servers);
  // Without credentials, a refusal says nothing about the user that the operator will have.
  const refusals = old.refusals.filter(({ about }) => hasCredentials || about !== "NotAllowed");
  const needsLogin = hasCredentials || old.refusals.length > 0;
  const authSecretName = `${name}-import`;
  const manifest = {
    apiVersion: "ensemble.dev/v1",
    kind: "Ensemble",
    metadata: { name, ...(namespace !== undefined && { namespace }) },
    spec: {
      replicas,
      ...(observers > 0 && { observers }),
      storage: {
        size: sizes.volume,
        ...(sizes.hasLogVolume && { logVolume: { size: sizes.volume } }),
      },
      resources: { requests: { memory: sizes.memory } },
      config: carried.config,
      bootstrap: {
        import: {
          servers: members.flatMap((member) => addressForPods(member, membership)),
          ...(needsLogin && { authSecretName }),
          takeOver: false,
        },
      },
    },
  };
  const ensemble = readEnsemble(manifest, "the new Ensemble");
  const firstId = firstFreeSid(
    lines.map(({ sid }) => ({ sid: Number(sid), address: "", line: "" })),
  );
  const findings = [
    ...refusals,
    ...findObstacles(membership, servers, replicas),
    ...(needsLogin ? [describeLogin(authSecretName, namespace, hasCredentials)] : []),
    describeNetwork(memberHost(ensemble, firstId)),
    ...describeGaps(old, sizes),
    describeClients(name, ensemble.metadata.namespace),
    ...(replicas === voters ? [] : [describeReplicas(voters, replicas)]),
    ...carried.findings,
    ...findDisagreements(servers, carried.config),
    OPERATIONS,
  ];
  return { manifest, sizes, findings };
}

/** A loopback address is usually a forwarded port. Pods need the one in the `server.N` line. */
function addressForPods({ address, id }: Member, config: QuorumConfig | null): string[] {
  if (address === null) return [];
  const line = id === null ? undefined : config?.servers.get(BigInt(id));
  const host = line?.addresses[0]?.host;
  if (
    !isLoopback(address.host) ||
    host === undefined ||
    isLoopback(host) ||
    /^[0.:]+$/u.test(host)
  ) {
    return [formatAddress(address)];
  }
  return [formatAddress({ host, port: line?.clientAddress?.port ?? 2181 })];
}

function describeLogin(secret: string, namespace: string | undefined, isChecked: boolean): Finding {
  const check = isChecked ? "" : "; --auth-file checks that user";
  const place = namespace === undefined ? "" : ` -n ${namespace}`;
  const entries = "--from-literal=username=super --from-file=password=FILE";
  const message = `The operator needs a user who may reconfigure the old servers${check}`;
  return finding(
    "prepare",
    "authSecretName",
    message,
    `kubectl create secret generic ${secret}${place} ${entries}`,
  );
}

function describeNetwork(host: string): Finding {
  const fix = `The old servers must resolve names such as ${host}, and reach ports 2888 and 3888.`;
  return finding(
    "prepare",
    "network",
    "Pods and old servers must be able to reach each other",
    fix,
  );
}

function describeGaps({ hasAllSettings }: OldEnsemble, { dataBytes }: Sizes): Finding[] {
  const settings = finding(
    "prepare",
    "spec.config",
    "Settings may be missing, because the servers report only some",
    "Add --zoo-cfg with a copy of the file, and --admin-port to read the JVM flags.",
  );
  const size = finding(
    "prepare",
    "spec.resources",
    "The sizes assume 1 kB per znode, because no server responds to 'mntr'",
    "Run this again with --admin-port, or correct them.",
  );
  return [...(hasAllSettings ? [] : [settings]), ...(dataBytes === null ? [size] : [])];
}

function describeClients(name: string, namespace: string): Finding {
  const fix = "Point all clients at it. Then set takeOver to true.";
  const message = `The new address will be in the ConfigMap ${namespace}/${name}-connection`;
  return finding("differs", "clients", message, fix);
}

function describeReplicas(voters: number, replicas: number): Finding {
  const message = `${replicas} voters instead of ${voters}, to tolerate one more failure`;
  return finding("differs", "spec.replicas", message);
}

const OPERATIONS = finding(
  "differs",
  "monitoring",
  "Members have no JMX or JVM flags. They log JSON, and serve Prometheus metrics on port 7000",
  "See 'ensemble docs operate/migration#what-is-not-carried-over'.",
);
