/** Finds out which tenants the members have loaded, and has their kubelets deliver the rest. */
import { baseRevision, type Tenant } from "../../config/index.ts";
import { CONFIG_MAP, POD, isPodReady, podIpOf, podSpecOf } from "../../kube/index.ts";
import type { KubeClient, KubeObject, WorkRun } from "../../kube/index.ts";
import type { Ensemble } from "../api/index.ts";
import type { Labels, Owner } from "../desired/child.ts";
import { memberIdOf } from "../desired/member-names.ts";
import { TENANTS_MOUNT } from "../desired/tenancy.ts";
import { bundleName } from "../desired/tls.ts";
import type { MemberAccess } from "../members/member-access.ts";
import { isOurs } from "../objects/child-writer.ts";
import { annotationsOf, isBeingDeleted, type ClusterReader } from "../objects/cluster-reader.ts";
import { FIELD_MANAGER } from "../objects/resources.ts";
import type { ObservedReport, ReportedTenant } from "../plan/ensemble-observed.ts";

/** Annotation of pods: the version of the members' Secret, and the number of the reminder. */
const MARK = "ensemble.dev/tenants";

/** After these reminders, a kubelet's own sync is about as fast. */
const REMINDERS_MAX = 10;

export interface Member {
  readonly sid: number;
  readonly pod: KubeObject;
  /** Whether it was started with `spec.tenancy`. */
  readonly hasVolume: boolean;
  readonly report: ObservedReport | undefined;
}

export async function askMembers(
  tools: { readonly reader: ClusterReader; readonly members: Pick<MemberAccess, "readReports"> },
  ensemble: Ensemble,
  run: WorkRun,
): Promise<Member[]> {
  const pods = (await tools.reader.list(POD, ensemble.metadata)).flatMap((pod) => {
    const sid = memberIdOf(pod.metadata.name);
    const podIp = podIpOf(pod);
    return sid === null || podIp === null ? [] : { sid, podIp, pod };
  });
  // Members report their state without a login.
  const target = { ensemble, members: pods, adminPassword: "", imported: null, hurry: run.hurry };
  const reports = await run.waitFor(tools.members.readReports(target, run.signal));
  return pods.map(({ sid, pod }) => {
    const hasVolume = podSpecOf(pod).volumes?.some(({ name }) => name === TENANTS_MOUNT.name);
    return { sid, pod, hasVolume: hasVolume === true, report: reports.get(sid) };
  });
}

/** Returns the CAs that clients must trust; undefined without TLS, and while they are missing. */
export async function readCa(reader: ClusterReader, owner: Owner): Promise<string | undefined> {
  const { ensemble } = owner;
  if (ensemble.status?.tlsConnectString === undefined) return undefined;
  const bundle = await reader.get(CONFIG_MAP, { ...ensemble.metadata, name: bundleName(ensemble) });
  if (bundle === undefined || !isOurs(bundle, owner)) return undefined;
  return (bundle["data"] as Labels | undefined)?.["ca.crt"];
}

/** A member that the operator cannot reach may serve clients as long as its pod is ready. */
export function mayServe({ pod, report }: Member): boolean {
  return report?.isSynced ?? isPodReady(pod);
}

/** Returns a member's report on a tenant, if it has this revision but for the further logins. */
export function loadedBy(
  { report }: Member,
  { revision = "" }: Tenant,
): ReportedTenant | undefined {
  const base = baseRevision(revision);
  return report?.tenants?.find((one) => one.revision?.startsWith(base));
}

/** A member of 0.6.0 loads no further logins. */
export function hasAllLogins(member: Member, tenant: Tenant): boolean {
  return loadedBy(member, tenant)?.revision === tenant.revision;
}

/** What the members' file has. `copies` are the names of the tenants whose subtree it marks. */
interface Delivery {
  readonly tenants: readonly Tenant[];
  readonly copies: readonly string[];
}

/** Whether a member reports other tenants than these. A mark is not part of a revision. */
function hasOthers(member: Member, { tenants, copies }: Delivery): boolean {
  const loaded = member.report?.tenants;
  if (loaded === undefined) return false;
  const isLate = (one: Tenant): boolean => {
    if (!hasAllLogins(member, one)) return true;
    const isMarked = loadedBy(member, one)?.isCopy === true;
    return isMarked ? one.adoptCopy === true : copies.includes(one.name);
  };
  return loaded.length !== tenants.length || tenants.some(isLate);
}

/**
 * A kubelet updates a pod's files when the pod changes, and otherwise about every minute. It may
 * see the mark before the Secret, so the pods of late members are marked again. Returns whether any
 * pod was marked.
 */
export async function markPods(
  client: KubeClient,
  members: readonly Member[],
  { metadata: { resourceVersion } }: KubeObject,
  delivery: Delivery,
): Promise<boolean> {
  const marks = members.flatMap((member) => {
    const { pod, hasVolume } = member;
    const [version, count = "0"] = annotationsOf(pod)[MARK]?.split("/") ?? [];
    const next = version === resourceVersion ? Number(count) + 1 : 0;
    const isDue = next === 0 || (hasOthers(member, delivery) && next <= REMINDERS_MAX);
    if (!hasVolume || !isDue || isBeingDeleted(pod)) return [];
    const { name, namespace = "", uid } = pod.metadata;
    const metadata = {
      name,
      namespace,
      uid,
      annotations: { [MARK]: `${resourceVersion}/${next}` },
    };
    const options = { fieldManager: `${FIELD_MANAGER}/tenants`, force: true };
    return client.apply(POD, { apiVersion: "v1", kind: POD.kind, metadata }, options);
  });
  // Without its mark, a pod only gets the file later.
  return (await Promise.allSettled(marks)).some(({ status }) => status === "fulfilled");
}
