/** Records Events about the objects of all controllers. */
import type { EventNote, EventRecorder, KubeObject } from "../../kube/index.ts";

/** Does nothing if `note` is null. */
export function recordEvent(
  events: Pick<EventRecorder, "record">,
  object: KubeObject,
  note: EventNote | null,
): void {
  if (note === null) return;
  const { apiVersion, kind, metadata } = object;
  const { name, namespace = "", uid } = metadata;
  events.record({ apiVersion, kind, name, namespace, uid }, note);
}
