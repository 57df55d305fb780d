/**
 * The NetworkPolicy of a pod for backups that has a port. With it, archivers and restores work in a
 * namespace that denies all other connections to pods.
 */
import type { Ensemble } from "../api/ensemble.ts";
import { metadataOf, type BackupOwner } from "./backup-children.ts";
import { BACKUP_PORT, backupLabels } from "./backup-pods.ts";
import { memberLabels } from "./child.ts";
import { operatorPeer, orEverybody, rule, type Installation } from "./network-policy.ts";

/** @param reader who connects besides the operator: members fetch restored data. */
export function buildBackupPolicy(
  owner: BackupOwner<unknown>,
  instance: string,
  { ensemble, installation }: { readonly ensemble: Ensemble; readonly installation: Installation },
  reader: "monitoring" | "members",
): object {
  const peers =
    reader === "members"
      ? [{ podSelector: { matchLabels: memberLabels(ensemble) } }]
      : ensemble.spec.networkPolicy.monitoring;
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    metadata: metadataOf(owner, instance),
    spec: {
      podSelector: { matchLabels: backupLabels(instance) },
      policyTypes: ["Ingress"],
      ingress: [rule([BACKUP_PORT], orEverybody(peers, operatorPeer(installation.namespace)))],
    },
  };
}
