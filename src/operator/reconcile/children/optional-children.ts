/**
 * Maintains the objects that members can do without: Services for clients, policies, the disruption
 * budget, and the objects for the Prometheus operator. Nothing waits for them. If one cannot be
 * created or changed, the operator reports that and tries again later.
 */
import { ENDPOINT_SLICE, KubeError } from "../../../kube/index.ts";
import type { EventRecorder, KubeClient, KubeObject, Manifest } from "../../../kube/index.ts";
import type { Timers } from "../../../system/index.ts";
import { buildPodAliases, isForPodAliases } from "../../desired/aliases.ts";
import { findNamesake, isOwnedBy, putChild } from "../../objects/child-writer.ts";
import { recordEvent } from "../../objects/record-event.ts";
import { MONITORING, UNWATCHED, childType } from "../../objects/resources.ts";
import type { EnsembleMemory } from "../ensemble-memory.ts";
import type { Observation } from "../observe/observe.ts";
import { nameOf, troubleOf } from "./child-trouble.ts";
import { buildMonitoring } from "./desired-children.ts";
import { isVital, liveOf } from "./live-children.ts";

/** The tools to maintain optional children with. */
export interface OptionalOptions {
  readonly client: KubeClient;
  readonly events: EventRecorder;
  readonly timers: Timers;
}

/** Time before a failed change is tried again, because somebody must fix the cause first. */
const PAUSE_MS = 30_000;

/** Brings the optional children up to date, as far as possible. */
export async function keepOptional(
  observation: Observation,
  memory: EnsembleMemory,
  options: OptionalOptions,
): Promise<void> {
  const { live, object, ensemble } = observation;
  const { wanted, surplus } = observation.compared;
  const owner = { ensemble, uid: object.metadata.uid };
  const tools = { client: options.client, applied: memory.applied };
  const optional = wanted.filter((child) => !isVital(child, ensemble));
  const attempts = optional.map(async (child) => {
    const there = liveOf(live, child);
    const isDone = memory.applied.isApplied(child, there);
    await attempt(child, isDone, () => putChild(child, there, owner, tools));
  });
  const removals = surplus.map((child) =>
    attempt(child, false, async () => {
      await remove(child, options);
      memory.applied.forget(child.metadata.uid);
    }),
  );
  const slices = buildSlices(observation);
  const unwatched = [...buildMonitoring(owner), ...slices];
  const hasSlice =
    slices.length > 0 || memory.unwatched.has(ENDPOINT_SLICE.kind) || surplus.some(isForPodAliases);
  const reports = (hasSlice ? UNWATCHED : MONITORING).map(async ({ kind, group, version }) => {
    const { name, namespace = "" } = object.metadata;
    const manifest = unwatched.find((child) => child.kind === kind);
    const text = manifest === undefined ? null : JSON.stringify(manifest);
    const before = memory.unwatched.get(kind);
    const isDone = before === text;
    const child = manifest ?? {
      apiVersion: `${group}/${version}`,
      kind,
      metadata: { name, namespace },
    };
    await attempt(child, isDone, async () => {
      if (manifest !== undefined) await putChild(manifest, undefined, owner, tools);
      else await removeUnwatched(child, owner.uid, options);
      memory.unwatched.set(kind, text);
    });
  });
  await Promise.all([...attempts, ...removals, ...reports]);
  const names = new Set([...optional, ...surplus, ...unwatched].map(nameOf));
  for (const name of memory.putAside.keys()) if (!names.has(name)) memory.putAside.delete(name);

  async function attempt(
    child: Manifest,
    isDone: boolean,
    act: () => Promise<void>,
  ): Promise<void> {
    const name = nameOf(child);
    const text = JSON.stringify(child);
    const before = memory.putAside.get(name);
    const nowMs = options.timers.monotonicMs();
    if (!isDone && before?.wanted === text && nowMs < before.untilMs) return;
    try {
      if (!isDone) await act();
      memory.putAside.delete(name);
    } catch (error) {
      const trouble = troubleOf(child, error);
      if (trouble === null) return;
      memory.putAside.set(name, { ...trouble, wanted: text, untilMs: nowMs + PAUSE_MS });
      const { reason, message: note } = trouble;
      recordEvent(options.events, object, { type: "Warning", reason, action: "ApplyChild", note });
    }
  }
}

function buildSlices({ ensemble, object, live }: Observation): Manifest[] {
  const service = live.optional.find(
    ({ kind, metadata }) => kind === "Service" && metadata.name === ensemble.metadata.name,
  );
  const { clusterIP } = (service?.["spec"] ?? {}) as { readonly clusterIP?: string };
  const slice: object | null = buildPodAliases({ ensemble, uid: object.metadata.uid }, clusterIP);
  return slice === null ? [] : [slice as Manifest];
}

async function remove(child: KubeObject, { client }: OptionalOptions): Promise<void> {
  const { uid, resourceVersion } = child.metadata;
  try {
    await client.delete(childType(child), child.metadata, { uid, resourceVersion });
  } catch (error) {
    // The object was already gone, and the watch has not reported it yet.
    if (!(error instanceof KubeError) || error.code !== "NOT_FOUND") throw error;
  }
}

/** Deletes an unwatched object. An operator that may not read such objects never created any. */
async function removeUnwatched(
  child: Manifest,
  uid: string,
  options: OptionalOptions,
): Promise<void> {
  try {
    const there = await findNamesake(options.client, child);
    if (there !== undefined && isOwnedBy(there, uid)) await remove(there, options);
  } catch (error) {
    if (!(error instanceof KubeError) || error.code !== "FORBIDDEN") throw error;
  }
}
