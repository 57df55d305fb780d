/**
 * Maintains the objects that members can do without: Services for clients, policies, the disruption
 * budget, the marks on pods, and the objects for the Prometheus operator. Nothing waits for them.
 * If one cannot be created or changed, the operator reports that and tries again later.
 */
import { ENDPOINT_SLICE, KubeError, NETWORK_POLICY, SECRET } from "../../../kube/index.ts";
import type { EventRecorder, KubeClient, KubeObject, Manifest } from "../../../kube/index.ts";
import type { Timers } from "../../../system/index.ts";
import type { Ensemble } from "../../api/index.ts";
import { buildPodAliases, isForPodAliases } from "../../desired/aliases.ts";
import { addedMetadata } from "../../desired/child.ts";
import { exposedServices } from "../../desired/exposure.ts";
import { adminSecretName, adminStateName } from "../../desired/identity.ts";
import { memberTenantsName } from "../../desired/tenancy.ts";
import { memberTlsName, needsCertificates, ownCaName } from "../../desired/tls.ts";
import { deleteChild, deleteUnwatched, isOurs, putChild } from "../../objects/child-writer.ts";
import { FreshReader, isBeingDeleted } from "../../objects/cluster-reader.ts";
import { recordEvent } from "../../objects/record-event.ts";
import { MONITORING, UNWATCHED } from "../../objects/resources.ts";
import type { EnsembleMemory } from "../ensemble-memory.ts";
import type { Observation } from "../observe/observe.ts";
import { nameOf, childErrorOf } from "./child-error.ts";
import { hasAdded, putAdded } from "./common-metadata.ts";
import { buildMonitoring } from "./desired-children.ts";
import { isRequired, liveOf } from "./live-children.ts";
import { buildPodMarks, markPod } from "./pod-marks.ts";

/** The tools to maintain optional children with. */
export interface OptionalOptions {
  readonly client: KubeClient;
  readonly events: EventRecorder;
  readonly timers: Timers;
}

/** Time before a failed change is tried again, because somebody must fix the cause first. */
const RETRY_MS = 30_000;

/** Brings the optional children up to date, as far as possible. */
export async function syncOptional(
  observation: Observation,
  memory: EnsembleMemory,
  options: OptionalOptions,
): Promise<void> {
  const marks = buildPodMarks(observation, options.timers.wallMs());
  const writes = marks.map((one): Write => [one, () => markPod(one, options.client)]);
  if (!observation.rejection?.allowsOnlyRepairs) {
    writes.push(...(await findWrites(observation, memory, options)));
  }
  // No write may outlive the reconcile, even if another one fails.
  const attempts = writes.map(attempt);
  await Promise.allSettled(attempts);
  await Promise.all(attempts);
  const names = new Set(writes.map(([child]) => nameOf(child)));
  for (const name of memory.deferred.keys()) if (!names.has(name)) memory.deferred.delete(name);

  async function attempt([child, write]: Write): Promise<void> {
    const name = nameOf(child);
    const text = JSON.stringify(child);
    const before = memory.deferred.get(name);
    const nowMs = options.timers.monotonicMs();
    if (before?.wanted === text && nowMs < before.untilMs) return;
    try {
      await write();
      memory.deferred.delete(name);
    } catch (error) {
      const problem = childErrorOf(child, error);
      if (problem === null) return;
      memory.deferred.set(name, { ...problem, wanted: text, untilMs: nowMs + RETRY_MS });
      const { reason, message: note } = problem;
      const event = { type: "Warning", reason, action: "ApplyChild", note } as const;
      recordEvent(options.events, observation.object, event);
    }
  }
}

type Write = readonly [child: Manifest, write: () => Promise<void>];

async function findWrites(
  observation: Observation,
  memory: EnsembleMemory,
  options: OptionalOptions,
): Promise<Write[]> {
  const { live, object, ensemble } = observation;
  const { wanted, surplus } = observation.compared;
  const owner = { ensemble, uid: object.metadata.uid };
  const tools = { client: options.client, applied: memory.applied };
  const outdated = wanted.filter(
    (one) => !isRequired(one, ensemble) && !tools.applied.isApplied(one, liveOf(live, one)),
  );
  const updates = withoutUnguarded(outdated, ensemble).map((child): Write => [
    child,
    () => putChild(child, liveOf(live, child), tools),
  ]);
  const removals = surplus.map((child): Write => [child, () => deleteChild(child, tools)]);
  const unwatched = [...buildMonitoring(owner), ...buildSlices(observation)];
  const hasSlice =
    ensemble.spec.service.podAliases !== undefined ||
    memory.unwatched.has(ENDPOINT_SLICE.kind) ||
    surplus.some(isForPodAliases);
  const reports = (hasSlice ? UNWATCHED : MONITORING).flatMap(({ kind, group, version }) => {
    const { name, namespace = "" } = object.metadata;
    const manifest = unwatched.find((child) => child.kind === kind);
    const text = manifest === undefined ? null : JSON.stringify(manifest);
    const apiVersion = `${group}/${version}`;
    const child = manifest ?? { apiVersion, kind, metadata: { name, namespace } };
    const write = async (): Promise<void> => {
      if (manifest !== undefined) await putChild(manifest, undefined, tools);
      else await deleteUnwatched(child, owner.uid, tools);
      memory.unwatched.set(kind, text);
    };
    return memory.unwatched.get(kind) === text ? [] : [[child, write] as const];
  });
  const added = addedMetadata(ensemble.spec.commonMetadata);
  const others = [...observation.claims, ...(await readOwnSecrets(observation, memory, options))];
  const unlabelled = others.filter((one) => !hasAdded(one.metadata, added) && !isBeingDeleted(one));
  const label = async (one: KubeObject): Promise<void> => {
    await putAdded(one, added, options.client);
    if (one.kind === SECRET.kind) memory.tlsSecrets.expire();
  };
  const labellings = unlabelled.map((one): Write => [{ ...one, added }, () => label(one)]);
  if (unlabelled.length === 0) memory.labelledWith = JSON.stringify(added);
  return [...updates, ...removals, ...reports, ...labellings];
}

/** External Services wait for the NetworkPolicy that guards them, which Kubernetes may reject. */
function withoutUnguarded(outdated: Manifest[], ensemble: Ensemble): Manifest[] {
  const needsPolicy = exposedServices(ensemble).some(({ guard }) => guard === "policy");
  const lacksPolicy = outdated.some(
    ({ kind, metadata }) =>
      kind === NETWORK_POLICY.kind && metadata.name === ensemble.metadata.name,
  );
  return needsPolicy && lacksPolicy ? outdated.filter((one) => !isExternalService(one)) : outdated;
}

function isExternalService({ kind, spec }: Manifest): boolean {
  const { type = "ClusterIP" } = (spec ?? {}) as { readonly type?: string };
  return kind === "Service" && type !== "ClusterIP";
}

/** Returns the operator's Secrets, unless they are known to have the wanted `commonMetadata`. */
async function readOwnSecrets(
  { ensemble, object }: Observation,
  memory: EnsembleMemory,
  { client }: OptionalOptions,
): Promise<KubeObject[]> {
  if (memory.labelledWith === JSON.stringify(addedMetadata(ensemble.spec.commonMetadata)))
    return [];
  const tls = needsCertificates(ensemble) ? [ownCaName, memberTlsName] : [];
  const tenants = ensemble.spec.tenancy ? [memberTenantsName] : [];
  const { namespace } = ensemble.metadata;
  const reads = [adminSecretName, adminStateName, ...tls, ...tenants].map((nameFor) =>
    new FreshReader(client)
      .get(SECRET, { namespace, name: nameFor(ensemble) })
      .catch(unlessForbidden),
  );
  const owner = { ensemble, uid: object.metadata.uid };
  return (await Promise.all(reads)).flatMap((one) => (one && isOurs(one, owner) ? one : []));
}

/** Whoever needs a Secret reports that it cannot be read. */
function unlessForbidden(error: unknown): undefined {
  if (!(error instanceof KubeError) || error.code !== "FORBIDDEN") throw error;
}

function buildSlices({ ensemble, object, live }: Observation): Manifest[] {
  const findService = (name: string | undefined): KubeObject | undefined =>
    live.optional.find(({ kind, metadata }) => kind === "Service" && metadata.name === name);
  const service = findService(ensemble.metadata.name);
  const { clusterIP } = (service?.["spec"] ?? {}) as { readonly clusterIP?: string };
  const isOwned = findService(ensemble.spec.service.podAliases?.service) !== undefined;
  const owner = { ensemble, uid: object.metadata.uid };
  const slice: object | null = buildPodAliases(owner, clusterIP, isOwned);
  return slice === null ? [] : [slice as Manifest];
}
