/**
 * Derives the condition MemorySufficient from the leader's report and the pods. Its messages have
 * no values that change with each write.
 */
import type { DataRoom } from "../../../health/index.ts";
import type { ConditionFact } from "../../api/conditions.ts";
import { podName } from "../../desired/member-names.ts";
import type { Observation } from "../observe/observe.ts";
import { quoteCauses, type PodCause } from "../observe/pod-causes.ts";

const RAISE = "Raise spec.resources.limits.memory";
/** Clients choose the paths, and a status has little room. */
const SUBTREES_MAX = 3;
const PATH_LENGTH_MAX = 100;

/** Returns null until a member has reported it for the first time. */
export function describeMemory(
  { ensemble, observed }: Pick<Observation, "ensemble" | "observed">,
  causes: readonly PodCause[],
): ConditionFact<"MemorySufficient"> | null {
  const [room] = observed.members
    .flatMap(({ report }) => (report?.role === "leader" ? report : []))
    .sort((left, right) => right.epoch - left.epoch)
    .map(({ dataRoom }) => dataRoom);
  const advise = ({ serverId, memoryBytes, largest }: DataRoom): string => {
    const limit = `${podName(ensemble, serverId)} has ${memoryBytes / 2 ** 20}Mi`;
    const paths = largest.slice(0, SUBTREES_MAX).map(({ path }) => {
      return path.length > PATH_LENGTH_MAX ? `${path.slice(0, PATH_LENGTH_MAX)}…` : path;
    });
    const names = paths.length === 0 ? "" : `. The largest subtrees: ${paths.join(", ")}`;
    return `(${limit}). ${RAISE}, or delete znodes${names}`;
  };
  if (room?.state === "full") {
    return { reason: "WritesRefused", message: `The data is at its memory limit ${advise(room)}` };
  }
  const killed = causes.filter(({ reason }) => reason === "OOMKilled");
  if (killed.length > 0) {
    return { reason: "OOMKilled", message: `${quoteCauses(killed)}. ${RAISE}` };
  }
  if (room?.state === "low") {
    return { reason: "NearlyFull", message: `The data is at 80 % of its limit ${advise(room)}` };
  }
  if (room !== undefined) return { reason: "Sufficient", message: "The data has room to grow" };
  const wasKnown = ensemble.status?.conditions?.some(({ type }) => type === "MemorySufficient");
  return wasKnown === true ? { reason: "NotObserved", message: "No leader reports it" } : null;
}
