/**
 * Reads the nodes of members, one by one. A watch would hold all nodes of a large cluster in
 * memory, and could not start where the operator has no permission to read them.
 */
import { KubeError, NODE, type KubeClient, type KubeObject } from "../../../kube/index.ts";
import type { Timers } from "../../../system/index.ts";
import { ZONE_LABEL } from "../../desired/placement.ts";
import { labelsOf } from "../../objects/cluster-reader.ts";
import type { ObservedNode } from "../../plan/ensemble-observed.ts";

/** What is known about a node. */
export interface NodeFacts extends Pick<ObservedNode, "state" | "zone"> {
  /** The wall-clock time since which it is not ready; null if it is ready, gone or unknown. */
  readonly lostSinceMs: number | null;
}

/** The longest time for which an answer is used, and kept. */
export const NODE_AGE_MS_MAX = 300_000;

const UNKNOWN: NodeFacts = { state: "unknown", zone: null, lostSinceMs: null };
const GONE: NodeFacts = { state: "lost", zone: null, lostSinceMs: null };

interface NodeStatus {
  readonly conditions?: readonly {
    readonly type?: string;
    readonly status?: string;
    readonly lastTransitionTime?: string;
  }[];
}

/** The nodes that were read lately, for all ensembles. */
export class NodeCache {
  readonly #client: KubeClient;
  readonly #timers: Timers;
  readonly #byName = new Map<string, { readonly facts: NodeFacts; readonly readMs: number }>();

  constructor({ client, timers }: { readonly client: KubeClient; readonly timers: Timers }) {
    this.#client = client;
    this.#timers = timers;
  }

  /** @param ageMsMax - the age from which an earlier answer is too old. */
  async read(name: string, ageMsMax: number): Promise<NodeFacts> {
    const readMs = this.#timers.monotonicMs();
    const known = this.#byName.get(name);
    // A node that was lost may be back, although its members give no reason to look.
    const isUsable = known?.facts.state !== "lost" || ageMsMax < NODE_AGE_MS_MAX;
    if (known !== undefined && isUsable && readMs - known.readMs < ageMsMax) return known.facts;
    for (const [other, entry] of this.#byName) {
      if (readMs - entry.readMs >= NODE_AGE_MS_MAX) this.#byName.delete(other);
    }
    const facts = await this.#ask(name);
    if (facts !== null) this.#byName.set(name, { facts, readMs });
    return facts ?? UNKNOWN;
  }

  /** Returns null after a transient failure. Members can be managed without node information. */
  async #ask(name: string): Promise<NodeFacts | null> {
    if (name === "") return UNKNOWN;
    try {
      return factsOf(await this.#client.get(NODE, { name }));
    } catch (error) {
      if (!(error instanceof KubeError) || error.code === "CANCELLED") throw error;
      if (error.code === "NOT_FOUND") return GONE;
      return error.code === "FORBIDDEN" ? UNKNOWN : null;
    }
  }
}

/** Returns the zone of a node; null if it has none. */
export function zoneOf({ metadata }: KubeObject): string | null {
  const zone = labelsOf(metadata)[ZONE_LABEL];
  return typeof zone === "string" && zone !== "" ? zone : null;
}

function factsOf(node: KubeObject): NodeFacts {
  const { conditions = [] } = (node["status"] ?? {}) as NodeStatus;
  const ready = conditions.find(({ type }) => type === "Ready");
  const zone = zoneOf(node);
  if (ready?.status === "True") return { state: "ready", zone, lostSinceMs: null };
  const sinceMs = Date.parse(ready?.lastTransitionTime ?? "");
  return { state: "lost", zone, lostSinceMs: Number.isNaN(sinceMs) ? null : sinceMs };
}
