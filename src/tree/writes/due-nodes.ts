/**
 * Decides which nodes the leader deletes without a client's request (ZooKeeper 3.9
 * `ContainerManager`): containers whose last child is gone, and TTL nodes without children whose
 * data has not changed for their time to live. Only a leader asks. Its driver decides when to ask,
 * and how fast to delete the nodes that are due.
 */
import type { StatPersisted } from "../../wire/index.ts";
import { NodeKind, nodeKind, ttlOf } from "../nodes/node-kind.ts";

/** The fields that decide whether a node is due; `cversion` is the stored one. */
type ExpiryFields = Pick<StatPersisted, "cversion" | "mtimeMs" | "ephemeralOwner"> & {
  readonly childCount: number;
  /** @default the kind that `ephemeralOwner` implies */
  readonly kind?: NodeKind;
};

/** Whether a node has a time to live. */
export function isTtlNode({ kind }: { readonly kind: NodeKind }): boolean {
  return kind === NodeKind.ttl;
}

/**
 * Whether the leader must delete a node at the wall-clock time `nowMs`.
 *
 * @param unusedMsMax how long a container may wait for its first child, in ms; 0 means forever.
 */
export function isDue(
  node: ExpiryFields,
  nowMs: number,
  unusedMsMax: number,
  kind = node.kind,
): boolean {
  if (node.childCount > 0) return false;
  const ageMs = nowMs - node.mtimeMs;
  switch (kind ?? nodeKind(node.ephemeralOwner)) {
    case NodeKind.container:
      return node.cversion > 0 || (unusedMsMax !== 0 && ageMs > unusedMsMax);
    case NodeKind.ttl:
      return ageMs > ttlOf(node.ephemeralOwner);
    default:
      return false;
  }
}
