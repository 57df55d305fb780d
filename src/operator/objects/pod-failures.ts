/** Finds why a pod fails, from its termination message or from Events. */
import { EVENT, KubeError, statusOf, type KubeClient, type KubeObject } from "../../kube/index.ts";
import { createdMsOf } from "./cluster-reader.ts";

/** What each line of a command's error begins with. */
const ERROR_PREFIX = "ensemble: ";

/** A new pod's first mount failures may be transient. */
const MOUNTING_MS = 20_000;

/** Returns the error of a command at the end of a log, which may have several lines; or null. */
export function commandErrorOf(log = ""): string | null {
  const lines = log.split("\n").filter((line) => line.trim() !== "");
  const from = lines.findLastIndex((line) => !line.startsWith(ERROR_PREFIX)) + 1;
  const own = lines.slice(from).map((line) => line.slice(ERROR_PREFIX.length).trim());
  return own.length > 0 ? own.join("\n") : null;
}

/** Whether a pod has a node, and none of its containers has been created. */
function isBeingCreated(pod: KubeObject | undefined): pod is KubeObject {
  const { containerStatuses = [], initContainerStatuses = [] } = statusOf(pod);
  if (initContainerStatuses[0]?.state?.waiting?.reason === "PodInitializing") return true;
  return containerStatuses.some(({ state }) => state?.waiting?.reason === "ContainerCreating");
}

/** Returns why a pod cannot mount a volume, such as a missing Secret. Only an Event tells it. */
export async function findMountFailure(
  client: KubeClient,
  pod: KubeObject | undefined,
  wallMs: number,
): Promise<string | null> {
  if (!isBeingCreated(pod)) return null;
  const { namespace = "", uid } = pod.metadata;
  if (wallMs - createdMsOf(pod) < MOUNTING_MS) return null;
  const reads = ["FailedAttachVolume", "FailedMount"].map((reason) =>
    readEvents(client, namespace, `reason=${reason},involvedObject.uid=${uid}`),
  );
  const events = (await Promise.all(reads)).flat();
  return events.at(-1)?.message ?? null;
}

/** Returns the Events with these fields, oldest first; empty if Events cannot be read. */
export async function readEvents(
  client: KubeClient,
  namespace: string,
  fieldSelector: string,
): Promise<{ readonly message: string; readonly lastMs: number }[]> {
  try {
    const { objects } = await client.list(EVENT, { namespace, fieldSelector });
    return objects
      .map((event) => ({ message: String(event["message"]), lastMs: lastMsOf(event) }))
      .sort((left, right) => left.lastMs - right.lastMs);
  } catch (error) {
    // Events only explain: everything else works without them.
    if (!(error instanceof KubeError) || error.code === "CANCELLED") throw error;
    return [];
  }
}

function lastMsOf(event: KubeObject): number {
  return Date.parse(String(event["lastTimestamp"] ?? event["eventTime"]));
}
