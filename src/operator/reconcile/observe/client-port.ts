/**
 * Finds the port at which members listen for clients. It is in their lines in the membership, which
 * each member keeps on its volume. A different port of their Service does not change it.
 */
import { templateOf, type KubeObject } from "../../../kube/index.ts";
import { CLIENT_PORT } from "../../desired/child.ts";
import type { Membership } from "../../plan/ensemble-observed.ts";
import type { ImportedServer } from "../../plan/ensemble-recorded.ts";
import type { LiveSets } from "../children/desired-children.ts";
import { memberContainerOf } from "./observe-pods.ts";

/** Returns the client port that pods must have; without a quorum, the one that they had before. */
export function clientPortOf(
  { members, observers }: LiveSets,
  committed: Membership | null,
  imported: readonly ImportedServer[],
): number {
  const ports = [...(committed?.clientPorts ?? [])];
  const own = ports.find(([sid]) => imported.every((server) => server.sid !== sid));
  if (own !== undefined) return own[1];
  return declaredPortOf(templateOf(members ?? observers));
}

/** Returns the client port that a pod or a pod template declares. */
export function declaredPortOf(pod: KubeObject | object): number {
  const { ports = [] } = memberContainerOf(pod) ?? {};
  return ports.find(({ name }) => name === "client")?.containerPort ?? CLIENT_PORT;
}
