/**
 * The one template of all pods: members, archivers, backups and restores. Whatever the spec says,
 * they meet Kubernetes' `restricted` pod security standard, and write only to their volumes.
 */
import type { Ensemble } from "../api/ensemble.ts";
import { SECRETS_FOLDER } from "../api/pod-additions.ts";
import type { AddedMount, AddedVolume, PodAdditions } from "../api/pod-additions.ts";
import type { Labels } from "./child.ts";

type Fields = Readonly<Record<string, unknown>>;

/** What one kind of pod has, besides what all pods of the ensemble have. */
export interface PodParts {
  readonly labels: Labels;
  readonly annotations: Labels;
  /** Fields of the pod's `spec`. They override the common ones. */
  readonly spec: object;
  readonly container: Fields & {
    readonly env: readonly object[];
    readonly volumeMounts: readonly object[];
  };
  readonly volumes: readonly object[];
  readonly additions: PodAdditions;
}

/** The names of volumes that the operator makes for the user begin with this. */
export const OWN_VOLUME_PREFIX = "ensemble-";

/** Only the user and the group of the pod can read a Secret's files. */
export const SECRET_MODE = 0o440;

const CONTAINER_SECURITY = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ["ALL"] },
} as const;

/** Returns the template of a pod. */
export function buildPod(ensemble: Ensemble, parts: PodParts): object {
  const { podTemplate, image } = ensemble.spec;
  const { priorityClassName, runtimeClassName, schedulerName, tolerations } = podTemplate;
  const { container, additions } = parts;
  const { initContainers = [], sidecars = [] } = additions;
  // Native sidecars outlive a leadership transfer, and let a Job complete.
  const others = [
    ...initContainers,
    ...sidecars.map((sidecar) => ({ ...sidecar, restartPolicy: "Always" })),
  ].map((one) => ({ ...one, securityContext: { ...one.securityContext, ...CONTAINER_SECURITY } }));
  const added = addedFiles(additions);
  const annotations = { ...podTemplate.annotations, ...parts.annotations };
  return {
    metadata: {
      labels: { ...podTemplate.labels, ...parts.labels },
      ...(Object.keys(annotations).length === 0 ? {} : { annotations }),
    },
    spec: present({
      enableServiceLinks: false,
      securityContext: podSecurity(ensemble),
      imagePullSecrets: nonEmpty(image.pullSecrets),
      priorityClassName,
      runtimeClassName,
      schedulerName,
      tolerations: nonEmpty(tolerations),
      dnsConfig: podTemplate.dnsConfig,
      hostAliases: nonEmpty(podTemplate.hostAliases ?? []),
      ...parts.spec,
      initContainers: nonEmpty(others),
      containers: [
        {
          ...container,
          securityContext: CONTAINER_SECURITY,
          // The user's variables come last, so that they can refer to the operator's.
          env: [...container.env, ...(additions.env ?? [])],
          volumeMounts: [...container.volumeMounts, ...added.mounts],
        },
      ],
      volumes: [...parts.volumes, ...added.volumes],
    }),
  };
}

/** Returns the user's volumes and mounts, with those for `secrets`. */
export function addedFiles({ secrets = [], volumes = [], volumeMounts = [] }: PodAdditions): {
  readonly volumes: readonly AddedVolume[];
  readonly mounts: readonly AddedMount[];
} {
  // The name of a Secret may be too long for a volume, or have dots.
  const nameOf = (index: number): string => `${OWN_VOLUME_PREFIX}secret-${index}`;
  const ownVolumes = secrets.map(({ name }, index) => {
    return { name: nameOf(index), secret: { secretName: name, defaultMode: SECRET_MODE } };
  });
  const ownMounts = secrets.map(({ name }, index) => {
    return { name: nameOf(index), mountPath: `${SECRETS_FOLDER}/${name}`, readOnly: true };
  });
  return { volumes: [...ownVolumes, ...volumes], mounts: [...ownMounts, ...volumeMounts] };
}

/** Returns the restrictions of all processes in a pod. */
function podSecurity({ spec: { podTemplate } }: Ensemble): object {
  const { runAsUser, runAsGroup, fsGroup, userFromCluster = false } = podTemplate;
  return {
    runAsNonRoot: true,
    // Kubernetes gives a volume its group only for the first pod that mounts it. So all pods ask.
    ...(!userFromCluster && { runAsUser, runAsGroup, fsGroup }),
    fsGroupChangePolicy: "OnRootMismatch",
    seccompProfile: { type: "RuntimeDefault" },
  };
}

export function nonEmpty<T>(items: readonly T[]): readonly T[] | undefined {
  return items.length === 0 ? undefined : items;
}

/** Returns the fields that are set. Kubernetes chooses the values of all others. */
export function present(fields: Fields): Fields {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
}
