/**
 * The StatefulSets of an ensemble: one for current and future voters, one for observers. They keep
 * pods, names and volumes together, but decide nothing. Pods start in any order (`Parallel`) and
 * are replaced only when the operator deletes them (`OnDelete`). Volumes stay until the operator
 * deletes them.
 */
import type { Ensemble } from "../api/ensemble.ts";
import type { CommonMetadata } from "../api/pod-schema.ts";
import type { VolumeSpec } from "../api/spec-schema.ts";
import {
  addedMetadata,
  buildChild,
  membersServiceName,
  type Owner,
  type SpecObject,
} from "./child.ts";
import { buildPodTemplate, componentLabels, type PodOptions } from "./pod-template.ts";

/** The operator's decisions about a StatefulSet. */
export interface StatefulSetOptions extends PodOptions {
  /** The present number of pods. It differs from the spec while members are added or removed. */
  readonly replicas: number;
  /**
   * The volume sizes in the existing StatefulSet, by name, because they cannot be changed. A
   * missing size is taken from the spec.
   */
  readonly volumeSizes?: VolumeSizes;
  /** The same for the labels and annotations of claims. */
  readonly claimMetadata?: CommonMetadata | undefined;
  /** The same for storage classes, as `classesOf()` returns them. */
  readonly classes?: string | undefined;
}

/** Annotation with the classes that were requested. A webhook may put others into the templates. */
export const CLASSES = "ensemble.dev/storage-classes";

/** Returns the class of each volume, separated by commas. The default class is empty. */
export function classesOf(ensemble: Ensemble): string {
  return Object.values(volumesOf(ensemble))
    .map(({ storageClassName }) => storageClassName)
    .join();
}

/** Sizes of volumes by name: "data" and "log". */
export type VolumeSizes = Readonly<Record<string, string>>;

/** Returns one of the two StatefulSets. */
export function buildStatefulSet(owner: Owner, options: StatefulSetOptions): SpecObject {
  const { ensemble } = owner;
  const added = options.claimMetadata ?? addedMetadata(ensemble.spec.commonMetadata);
  const { classes = classesOf(ensemble), volumeSizes } = options;
  const volumes = Object.entries(volumesOf(ensemble)).map(([name, { size }], index) =>
    claim({ name, ...added }, volumeSizes?.[name] ?? size, classes.split(",")[index]),
  );
  return buildChild(owner, {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    name: statefulSetName(ensemble, options.component),
    annotations: { [CLASSES]: classes },
    content: {
      spec: {
        serviceName: membersServiceName(ensemble),
        replicas: options.replicas,
        ...ordinalsOf(ensemble, options.component),
        podManagementPolicy: "Parallel",
        updateStrategy: { type: "OnDelete" },
        persistentVolumeClaimRetentionPolicy: { whenDeleted: "Retain", whenScaled: "Retain" },
        selector: { matchLabels: componentLabels(ensemble, options.component) },
        template: buildPodTemplate(ensemble, options),
        volumeClaimTemplates: volumes,
      },
    },
  });
}

/** Returns the volumes that each member must have, by name. */
export function volumesOf({ spec }: Ensemble): Readonly<Record<string, VolumeSpec>> {
  const { logVolume, ...data } = spec.storage;
  return logVolume === undefined ? { data } : { data, log: logVolume };
}

/**
 * Sets the first ordinal. A member's id is always its ordinal plus 1, even if other servers have
 * the first ids.
 */
function ordinalsOf({ status }: Ensemble, component: PodOptions["component"]): object {
  const start = (status?.firstId ?? 1) - 1;
  return start === 0 || component === "observer" ? {} : { ordinals: { start } };
}

function statefulSetName({ metadata }: Ensemble, component: PodOptions["component"]): string {
  return component === "member" ? metadata.name : `${metadata.name}-observers`;
}

function claim(metadata: object, size: string, storageClassName = ""): object {
  return {
    metadata,
    spec: {
      accessModes: ["ReadWriteOnce"],
      ...(storageClassName === "" ? {} : { storageClassName }),
      resources: { requests: { storage: size } },
    },
  };
}
