/** The pods of members. They have a token for the API server only if their settings name it. */
import type { Ensemble } from "../api/ensemble.ts";
import type { ProbeSpec } from "../api/spec-schema.ts";
import type { PodAdditions } from "../api/pod-additions.ts";
import type { Placement } from "../api/pod-placement.ts";
import { spreadsOverZones } from "../api/placement.ts";
import { isLeaderServing } from "../member-settings.ts";
import type { ReservedNames } from "./addition-problems.ts";
import { CLIENT_PORT, MEMBER_PORTS, memberLabels, type Labels } from "./child.ts";
import { externalPorts } from "./external.ts";
import { serviceAccountName } from "./identity.ts";
import { POD_UID_VARIABLE, ZONE_LABEL, zoneSpread } from "./placement.ts";
import { buildPod, nonEmpty, present, type PodParts } from "./pod.ts";
import { TENANTS_MOUNT, tenantsVolume } from "./tenancy.ts";
import { TLS_MOUNT, tlsStageOf, tlsVolume } from "./tls.ts";

/** The operator's decisions about pods. */
export interface PodOptions {
  /** The set that the pods belong to: members with a vote, or observers. */
  readonly component: "member" | "observer";
  /** The full reference of the image. */
  readonly image: string;
  /** The container's arguments. */
  readonly args: readonly string[];
  /** The ConfigMap that is mounted at `CONFIG_FOLDER`. */
  readonly configMapName: string;
  /** The hash of the settings that take effect only after a restart. */
  readonly configHash: string;
  /** The port at which members listen for clients. @default `CLIENT_PORT` */
  readonly clientPort?: number;
  /** The value of `RESTARTED_AT`. @default none */
  readonly restartedAt?: string | undefined;
}

/** The annotation by which `kubectl rollout restart` changes a pod template. */
export const RESTARTED_AT = "kubectl.kubernetes.io/restartedAt";

/** The member's container. Webhooks may have added others. */
export const MEMBER_CONTAINER = "ensemble";

/** The init container in which Velero waits until it has written a volume's files. */
export const FILLING_CONTAINER = "restore-wait";

/**
 * Annotation with the local volumes that a pod can lose. Others stop the autoscaler from removing
 * the node.
 */
export const LOCAL_VOLUMES = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes";

/** Directories in a pod. */
const CONFIG_FOLDER = "/etc/ensemble";
const ACCOUNT_FOLDER = "/var/run/secrets/kubernetes.io/serviceaccount/";
export const DATA_FOLDER = "/var/lib/ensemble/data";
/** Only exists if the log has a volume of its own. */
export const LOG_FOLDER = "/var/lib/ensemble/log";

/** What additions to a member's pod must leave alone. */
export const RESERVED_IN_MEMBERS: ReservedNames = {
  variables: ["POD_NAME", POD_UID_VARIABLE.name],
  volumes: ["config", "data", "log", "tmp", TLS_MOUNT.name],
  folders: [CONFIG_FOLDER, DATA_FOLDER, LOG_FOLDER, TLS_MOUNT.mountPath],
};

/** Returns the labels that exactly the pods of one set have. */
export function componentLabels(ensemble: Ensemble, component: PodOptions["component"]): Labels {
  return { ...memberLabels(ensemble), "app.kubernetes.io/component": component };
}

/** Returns the pod template of a StatefulSet. */
export function buildPodTemplate(ensemble: Ensemble, options: PodOptions): object {
  const { podTemplate } = ensemble.spec;
  return buildPod(ensemble, {
    labels: componentLabels(ensemble, options.component),
    annotations: {
      [LOCAL_VOLUMES]: "tmp",
      ...(options.restartedAt !== undefined && { [RESTARTED_AT]: options.restartedAt }),
      ...podTemplate.annotations,
      "ensemble.dev/config-hash": options.configHash,
    },
    spec: {
      automountServiceAccountToken: needsToken(ensemble),
      serviceAccountName: serviceAccountName(ensemble),
      terminationGracePeriodSeconds: podTemplate.terminationGracePeriodSeconds,
      ...placement(ensemble, options),
    },
    container: buildContainer(ensemble, options),
    volumes: [
      { name: "config", configMap: { name: options.configMapName } },
      { name: "tmp", emptyDir: {} },
      ...(tlsStageOf(ensemble) === "Off" ? [] : [tlsVolume(ensemble)]),
      ...(ensemble.spec.tenancy ? [tenantsVolume(ensemble)] : []),
    ],
    additions: podTemplate,
  });
}

/** True if members get the keys for clients' tokens from the API server. */
function needsToken({ spec }: Ensemble): boolean {
  return Object.entries(spec.config).some(
    ([key, value]) => key.includes("ensemble.jwt.") && value.startsWith(ACCOUNT_FOLDER),
  );
}

/** Without requests, members would be starved on a busy node, and evicted first. */
export const DEFAULT_REQUESTS = { cpu: "100m", memory: "256Mi" } as const;

export function resourcesOf({ spec: { resources }, status }: Ensemble): object {
  const isEmpty = Object.keys({ ...resources.requests, ...resources.limits }).length === 0;
  return isEmpty && status?.resourceDefaults === true ? { requests: DEFAULT_REQUESTS } : resources;
}

function buildContainer(ensemble: Ensemble, options: PodOptions): PodParts["container"] {
  const { spec } = ensemble;
  const { image, args, clientPort = CLIENT_PORT } = options;
  const { probes, storage } = spec;
  const ports = { client: clientPort, ...MEMBER_PORTS, ...externalPorts(ensemble) };
  return {
    name: MEMBER_CONTAINER,
    image,
    imagePullPolicy: spec.image.pullPolicy,
    args,
    env: [
      { name: "POD_NAME", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } },
      POD_UID_VARIABLE,
    ],
    ports: Object.entries(ports).map(([name, containerPort]) => ({
      name,
      containerPort,
      protocol: "TCP",
    })),
    resources: resourcesOf(ensemble),
    ...(hasAdditions(spec.podTemplate)
      ? { terminationMessagePolicy: "FallbackToLogsOnError" }
      : {}),
    startupProbe: probe(STARTED_OR_LOADING, probes.startup),
    livenessProbe: probe("/livez", probes.liveness),
    readinessProbe: probe(
      isLeaderServing(spec.config) ? "/readyz" : READY_OR_LEADING,
      probes.readiness,
    ),
    volumeMounts: [
      { name: "config", mountPath: CONFIG_FOLDER, readOnly: true },
      { name: "data", mountPath: DATA_FOLDER },
      ...(storage.logVolume === undefined ? [] : [{ name: "log", mountPath: LOG_FOLDER }]),
      { name: "tmp", mountPath: "/tmp" },
      ...(tlsStageOf(ensemble) === "Off" ? [] : [TLS_MOUNT]),
      ...(spec.tenancy ? [TENANTS_MOUNT] : []),
    ],
  };
}

/**
 * Whether a user's additions may make a member fail. Its termination message then shows why. Other
 * pods are not restarted just to get that policy.
 */
function hasAdditions({ env = [], secrets = [], volumes = [] }: PodAdditions): boolean {
  return env.length + secrets.length + volumes.length > 0;
}

/**
 * A leader that does not serve clients, because of its settings, still counts as ready. If its pod
 * were never ready, the disruption budget would not let any other pod go.
 */
const READY_OR_LEADING = "/readyz?exclude=not-accepting-clients";

export const STARTED_OR_LOADING = "/startupz?allow=loading";

/**
 * Returns the fields for scheduling. Unless the spec sets podAntiAffinity, pods go to different
 * nodes if possible. A constraint of the spec about zones replaces the operator's.
 */
export function placement(
  ensemble: Ensemble,
  { component }: Pick<PodOptions, "component">,
): Placement {
  const { affinity, nodeSelector, topologySpreadConstraints } = ensemble.spec.podTemplate;
  const labelSelector = { matchLabels: memberLabels(ensemble) };
  const apart = { weight: 100, podAffinityTerm: { labelSelector, topologyKey: HOST } };
  const spreads =
    component === "member" &&
    spreadsOverZones(ensemble) &&
    topologySpreadConstraints.every((constraint) => constraint["topologyKey"] !== ZONE_LABEL);
  return present({
    affinity: {
      podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [apart] },
      ...affinity,
    },
    nodeSelector: Object.keys(nodeSelector).length === 0 ? undefined : nodeSelector,
    topologySpreadConstraints: nonEmpty([
      ...topologySpreadConstraints.map((constraint) => ({ labelSelector, ...constraint })),
      ...(spreads ? [zoneSpread(componentLabels(ensemble, component))] : []),
    ]),
  });
}

export const HOST = "kubernetes.io/hostname";

function probe(path: string, times: ProbeSpec): object {
  return { httpGet: { path, port: "admin" }, ...times };
}
