/** The Job that lists the archives in a store. The operator itself has no access to stores. */
import type { StoreSpec } from "../api/backup-schemas.ts";
import { metadataOf, withCommon, type BackupContext, type BackupOwner } from "./backup-children.ts";
import { REPORT_ARGS, buildBackupPod } from "./backup-pods.ts";

/** The annotation of the Job with a digest of what has made the listing due. */
export const LISTED_FOR = "ensemble.dev/listed-for";

/** The annotation of the Job with the Ensembles whose histories it counts, in their order. */
export const NEW_ENSEMBLES = "ensemble.dev/new-ensembles";

/** The annotation of a Job that mounts a store's volume without the group of an Ensemble. */
export const WITHOUT_GROUP = "ensemble.dev/without-group";

const DEADLINE_SECONDS = 300;

/** A listing holds no data. The limits are for namespaces with a quota. */
export const LISTING_RESOURCES = {
  requests: { cpu: "50m", memory: "64Mi" },
  limits: { cpu: "500m", memory: "512Mi" },
};

export function listingName(store: string): string {
  return `${store}-list`;
}

/** @param context has an `Ensemble` that uses the store, or else one with the defaults. */
export function buildListingJob(
  owner: BackupOwner<StoreSpec>,
  context: BackupContext,
  { digest, newEnsembles }: { readonly digest: string; readonly newEnsembles: readonly string[] },
): object {
  const { namespace } = owner;
  const instance = listingName(owner.name);
  const names = newEnsembles.join();
  const options = ["--namespace", namespace, ...(names ? ["--new-ensembles", names] : [])];
  const template = buildBackupPod({
    ...context,
    instance,
    args: (location) => ["backup", "summary", location, ...options, ...REPORT_ARGS],
    bounds: LISTING_RESOURCES,
    memberResources: owner.memberResources,
    restartPolicy: "Never",
    isServing: false,
  });
  const lacksGroup = context.ensemble.metadata.name === "" && owner.spec.volume !== undefined;
  const annotations = {
    [LISTED_FOR]: digest,
    ...(names !== "" && { [NEW_ENSEMBLES]: names }),
    ...(lacksGroup && { [WITHOUT_GROUP]: "true" }),
  };
  return {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: metadataOf(withCommon(owner, context), instance, { annotations }),
    spec: { backoffLimit: 0, activeDeadlineSeconds: DEADLINE_SECONDS, template },
  };
}
