/** Reads the Kubernetes objects and Events of an ensemble, for a report. */
import { EnsembleError } from "../../base/index.ts";
import { nameOf, CLAIM, CONFIG_MAP, EVENT, POD, SECRET, STATEFUL_SET } from "../../kube/index.ts";
import type { KubeObject } from "../../kube/index.ts";
import type { UnavailableList } from "../../kube/user/index.ts";
import { BACKUP, RESTORE, SCHEDULE, STORE } from "../backup/resources.ts";
import { ARCHIVES_LABEL } from "../desired/backup-pods.ts";
import { OPERATOR_LABELS, memberLabels } from "../desired/child.ts";
import { adminSecretName } from "../desired/identity.ts";
import { grantedNamespaces, memberTenantsName } from "../desired/tenancy.ts";
import { memberTlsName, ownCaName } from "../desired/tls.ts";
import { OPTIONAL_CHILDREN } from "../objects/resources.ts";
import { TENANT, claimsOn } from "../objects/tenant-claims.ts";
import { listOf } from "./backup-objects.ts";
import type { ClusterEnsemble } from "./find-ensemble.ts";

interface Event {
  readonly type?: string;
  readonly reason?: string;
  readonly message?: string;
  readonly count?: number;
  readonly lastTimestamp?: string | null;
  readonly eventTime?: string | null;
  readonly involvedObject?: { readonly kind?: string; readonly name?: string };
}

/** Returns all objects that the caller may read, with the pods of backups and of the operator. */
export async function readObjects(
  target: ClusterEnsemble,
  unavailable: UnavailableList,
): Promise<KubeObject[]> {
  const { cluster, ensemble, object, name } = target;
  if (object instanceof EnsembleError) unavailable.add(object.message);
  const { namespace } = nameOf(ensemble.status?.operator ?? "");
  if (namespace === undefined) unavailable.add("The operator's pods: the status names no operator");
  const children = [STATEFUL_SET, POD, CLAIM, CONFIG_MAP, ...OPTIONAL_CHILDREN];
  const reads: Promise<KubeObject | readonly KubeObject[]>[] = [
    ...children.map((type) => cluster.list(type, memberLabels(ensemble))),
    ...[SCHEDULE, BACKUP, RESTORE].map((type) => listOf(target, type)),
    cluster.list(STORE),
    ...grantedNamespaces(ensemble).map(async (granted) =>
      claimsOn(ensemble.metadata, await cluster.in(granted).list(TENANT)).map((one) => one.object),
    ),
    cluster.list(POD, { [ARCHIVES_LABEL]: name }),
    ...secretNames(target).map((secret) => cluster.get(SECRET, secret)),
    ...(namespace === undefined ? [] : [cluster.in(namespace).list(POD, OPERATOR_LABELS)]),
  ];
  const found = await Promise.all(reads.map((read) => unavailable.try(read)));
  return [object instanceof EnsembleError ? null : object, ...found].flatMap((some) => some ?? []);
}

function secretNames({ ensemble }: ClusterEnsemble): string[] {
  const { spec, status } = ensemble;
  const hasTls = status?.tls?.enabled === true;
  const users = [spec.tls.client?.secretName, spec.tls.quorum?.secretName];
  const names = [
    adminSecretName(ensemble),
    hasTls ? memberTlsName(ensemble) : undefined,
    hasTls && users.includes(undefined) ? ownCaName(ensemble) : undefined,
    status?.phase === "Running" ? undefined : spec.bootstrap.import?.authSecretName,
    spec.tenancy && memberTenantsName(ensemble),
    ...users,
  ];
  return [...new Set(names.filter((name) => name !== undefined))];
}

/** Returns the rows of a table of the Events of `objects`, and of members' pods that are gone. */
export async function readEvents(
  target: ClusterEnsemble,
  objects: readonly KubeObject[],
): Promise<string[][]> {
  const known = new Set(objects.map(({ kind, metadata }) => `${kind}/${metadata.name}`));
  const own = new RegExp(`^\\w+/${target.name}(?:-observers)?(?:-\\d+)?$`, "u");
  const rows = ((await target.cluster.list(EVENT)) as readonly Event[]).flatMap((event) => {
    const { type = "", reason = "", message = "", count = 1, involvedObject = {} } = event;
    const about = `${involvedObject.kind ?? ""}/${involvedObject.name ?? ""}`;
    if (!known.has(about) && !own.test(about)) return [];
    const time = event.lastTimestamp ?? event.eventTime ?? "";
    return [[time, type, about, reason, String(count), message]];
  });
  return rows.sort(([left = ""], [right = ""]) => left.localeCompare(right));
}
