/**
 * The only place where children are created and changed. A missing child is created, so that the
 * second of two simultaneous attempts is refused. A child is updated if this ensemble owns it, or
 * if a deletion left it behind without an owner. A Service is also taken over if it names this
 * ensemble as its successor. Any other object belongs to somebody else and is left alone.
 */
import { KubeError, type KubeClient, type KubeObject, type Manifest } from "../../kube/index.ts";
import type { Ensemble } from "../api/index.ts";
import { SUCCESSOR, successorOf } from "../desired/aliases.ts";
import { memberLabels } from "../desired/child.ts";
import { OperatorError } from "../operator-error.ts";
import { isMarked, marked, type AppliedChildren } from "./applied-children.ts";
import { FreshReader, labelsOf, ownersOf } from "./cluster-reader.ts";
import { FIELD_MANAGER, UNWATCHED, childType } from "./resources.ts";

/** The ensemble that owns the children. */
export interface ChildOwner {
  readonly ensemble: Ensemble;
  readonly uid: string;
}

/** The tools to create and change children with. */
export interface DoorOptions {
  readonly client: KubeClient;
  readonly applied: AppliedChildren;
}

/** Whether the ensemble with this uid owns an object. */
export function isOwnedBy(object: KubeObject, uid: string): boolean {
  return ownersOf(object).some((owner) => owner.uid === uid);
}

/** Whether an object belongs to this ensemble, or an ensemble of the same name left it behind. */
export function isOurs(object: KubeObject, { ensemble, uid }: ChildOwner): boolean {
  if (ownersOf(object).length > 0) return isOwnedBy(object, uid);
  const labels = labelsOf(object.metadata);
  const expected = {
    ...memberLabels(ensemble),
    "app.kubernetes.io/managed-by": "ensemble-operator",
  };
  return Object.entries(expected).every(([key, value]) => labels[key] === value);
}

/**
 * Checks that an existing object belongs to this ensemble.
 *
 * @throws OperatorError NAME_TAKEN when it does not; KubeError CONFLICT while it is deleted
 * together with a former ensemble.
 */
export function assertOurs(object: KubeObject, owner: ChildOwner): void {
  if (isOurs(object, owner)) return;
  const what = `${object.kind} ${object.metadata.name}`;
  const { name } = owner.ensemble.metadata;
  if (ownersOf(object).some((other) => other.kind === "Ensemble" && other.name === name)) {
    throw new KubeError(
      "CONFLICT",
      `${what} belongs to a former Ensemble ${name} and is being deleted`,
    );
  }
  throw new OperatorError(
    "NAME_TAKEN",
    `${what} exists and does not belong to this Ensemble: choose another name, or delete it`,
  );
}

/** Returns the object that has a child's name, whoever owns it; undefined if there is none. */
export async function findNamesake(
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
 * Creates a child, or updates it to its wanted form.
 *
 * @param live - the child as it was last seen, if it was seen.
 * @throws what `assertOurs()` throws; KubeError.
 */
export async function putChild(
  child: Manifest,
  live: KubeObject | undefined,
  owner: ChildOwner,
  { client, applied }: DoorOptions,
): Promise<void> {
  const type = childType(child);
  const fieldManager = FIELD_MANAGER;
  let found = live ?? (await findNamesake(client, child));
  if (found?.kind === "Service" && successorOf(found) === owner.ensemble.metadata.name) {
    found = await inherit(client, found, child);
  }
  if (found !== undefined) assertOurs(found, owner);
  const there = found ?? (await client.create(type, child, fieldManager));
  const { uid, resourceVersion } = there.metadata;
  // Without the mark, the child was created but never applied.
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

/** Replaces what an apply would only add to. The Service keeps its address and its connections. */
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
