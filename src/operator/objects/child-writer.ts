/**
 * The only place where children of ensembles and backups are created, changed and deleted. A
 * missing child is created, so that the second of two simultaneous attempts is refused. A child is
 * updated if its owner owns it, or if it has the child's labels and no owner, as after a deletion
 * or the restore of a namespace. A Service is also taken over if it names an ensemble as its
 * successor. Any other object belongs to somebody else and is left alone.
 */
import { assertDefined } from "../../base/index.ts";
import { DEPLOYMENT, JOB, KubeError } from "../../kube/index.ts";
import type { KubeClient, KubeObject, Manifest } from "../../kube/index.ts";
import { SUCCESSOR, successorOf } from "../desired/aliases.ts";
import { buildChild, type Owner } from "../desired/child.ts";
import { OperatorError } from "../operator-error.ts";
import { isMarked, marked, type AppliedChildren } from "./applied-children.ts";
import { FreshReader, labelsOf, ownersOf } from "./cluster-reader.ts";
import { ENSEMBLE, FIELD_MANAGER, UNWATCHED, childType } from "./resources.ts";

/** The tools to create and change children with. */
export interface WriterTools {
  readonly client: KubeClient;
  readonly applied: AppliedChildren;
}

/** A wanted child, or an ensemble that stands for any of its children. */
type Wanted = Manifest | Owner;

/** The labels by which a child without an owner is known. */
const KNOWN_BY = ["name", "instance", "managed-by"].map((key) => `app.kubernetes.io/${key}`);

export function isOwnedBy(object: KubeObject, uid: string): boolean {
  return ownersOf(object).some((owner) => owner.uid === uid);
}

/** True if an object has the wanted child's owner, or has its labels and no owner. */
export function isOurs(object: KubeObject, wanted: Wanted): boolean {
  const { uid, labels } = identityOf(wanted);
  if (ownersOf(object).length > 0) return isOwnedBy(object, uid);
  return KNOWN_BY.every((key) => labelsOf(object.metadata)[key] === labels[key]);
}

/**
 * @throws OperatorError NAME_TAKEN when an object belongs to somebody else; KubeError CONFLICT
 * while it is deleted together with a former owner of the same name.
 */
export function assertOurs(object: KubeObject, wanted: Wanted): void {
  if (isOurs(object, wanted)) return;
  const what = `${object.kind} ${object.metadata.name}`;
  const { kind, name } = identityOf(wanted);
  if (ownersOf(object).some((other) => other.kind === kind && other.name === name)) {
    const problem = `${what} belongs to a former ${kind} ${name} and is being deleted`;
    throw new KubeError("CONFLICT", problem);
  }
  const whose = kind === ENSEMBLE.kind ? "does not belong to this Ensemble" : OTHER_OWNER;
  const problem = `${what} exists and ${whose}: choose another name, or delete it`;
  throw new OperatorError("NAME_TAKEN", problem);
}

const OTHER_OWNER = "has another owner";

function identityOf(wanted: Wanted) {
  const any = { apiVersion: "", kind: "", name: "", content: {} };
  const child = ("kind" in wanted ? wanted : buildChild(wanted, any)) as Manifest;
  const owner = assertDefined(ownersOf(child)[0], "A child has an owner");
  return { ...owner, labels: labelsOf(child.metadata) };
}

/** Returns the object that has a child's name, whoever owns it; undefined if there is none. */
export async function findByName(
  client: KubeClient,
  child: Pick<Manifest, "apiVersion" | "kind" | "metadata">,
): Promise<KubeObject | undefined> {
  const type = childType(child);
  const { name, namespace = "" } = child.metadata;
  if (!UNWATCHED.includes(type)) {
    // The operator may list all objects of these types, but not get each of them.
    const fieldSelector = `metadata.name=${name}`;
    return (await client.list(type, { namespace, fieldSelector })).objects[0];
  }
  return new FreshReader(client).get(type, { name, namespace });
}

/**
 * Creates a child, or updates it to its wanted form. A Job is only created, because its pods cannot
 * be changed.
 *
 * @param live - the child as it was last seen, if it was seen.
 * @throws what `assertOurs()` throws; KubeError.
 */
export async function putChild(
  child: Manifest,
  live: KubeObject | undefined,
  { client, applied }: WriterTools,
): Promise<void> {
  const type = childType(child);
  const fieldManager = FIELD_MANAGER;
  const { kind, name } = identityOf(child);
  let found = live ?? (await findByName(client, child));
  if (found?.kind === "Service" && kind === ENSEMBLE.kind && successorOf(found) === name) {
    found = await inherit(client, found, child);
  }
  if (found !== undefined) assertOurs(found, child);
  if (applied.isApplied(child, found)) return;
  const there = found ?? (await client.create(type, child, fieldManager));
  if (type === JOB) return;
  const { uid, resourceVersion } = there.metadata;
  if (!isMarked(there)) {
    await client.countAsApplied(type, { ...child.metadata, uid }, fieldManager);
  }
  // Only a change of a StatefulSet can end pods, so it must be the version that was observed.
  const isSeenSet = child.kind === "StatefulSet" && live !== undefined && isMarked(live);
  const manifest = marked(child);
  const identity = isSeenSet ? { uid, resourceVersion } : { uid };
  const metadata = { ...manifest.metadata, ...identity };
  const options = { fieldManager, force: true };
  applied.remember(child, await client.apply(type, { ...manifest, metadata }, options));
}

/** Deletes a child with its pods, as it was seen. It may be gone already. */
export async function deleteChild(
  child: KubeObject,
  { client, applied }: WriterTools,
): Promise<void> {
  const type = childType(child);
  const { uid, resourceVersion } = child.metadata;
  // Objects with pods change their status all the time.
  const seen = type === JOB || type === DEPLOYMENT ? { uid } : { uid, resourceVersion };
  try {
    await client.delete(type, child.metadata, { ...seen, propagation: "Background" });
  } catch (error) {
    if (!(error instanceof KubeError) || error.code !== "NOT_FOUND") throw error;
  }
  applied.forget(uid);
}

/** Deletes an unwatched child. An operator that may not read such objects never created any. */
export async function deleteUnwatched(
  child: Manifest,
  ownerUid: string,
  tools: WriterTools,
): Promise<void> {
  try {
    const there = await findByName(tools.client, child);
    if (there !== undefined && isOwnedBy(there, ownerUid)) await deleteChild(there, tools);
  } catch (error) {
    if (!(error instanceof KubeError) || error.code !== "FORBIDDEN") throw error;
  }
}

/** Takes over a Service by patch, since an apply only merges. Its IP and connections are kept. */
function inherit(client: KubeClient, service: KubeObject, child: Manifest): Promise<KubeObject> {
  const { selector, ports } = child["spec"] as { selector: object; ports: object };
  const consent = `/metadata/annotations/${SUCCESSOR.replace("/", "~1")}`;
  return client.patch(childType(child), service.metadata, [
    { op: "test", path: consent, value: successorOf(service) },
    { op: "remove", path: consent },
    { op: "add", path: "/metadata/ownerReferences", value: child.metadata["ownerReferences"] },
    { op: "add", path: "/metadata/labels", value: child.metadata["labels"] },
    { op: "add", path: "/spec/selector", value: selector },
    { op: "add", path: "/spec/ports", value: ports },
    { op: "add", path: "/spec/publishNotReadyAddresses", value: false },
  ]);
}
