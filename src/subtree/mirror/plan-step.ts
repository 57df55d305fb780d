/** Compares a node with its copy and decides on the next step. It does no I/O. */
import { Perms, isSameAcl, isSameId, type Acl, type Id, type Stat } from "../../wire/index.ts";
import type { ConflictPolicy } from "./mirror-options.ts";
import type { Receipt } from "./state-format.ts";
import type { Found } from "./stored-state.ts";

export interface SeenNode {
  readonly data: Buffer | null;
  readonly acl: readonly Acl[];
  readonly stat: Stat;
}

type Original = Omit<SeenNode, "stat">;

/** All that is known about a relative path. Null stands for a node that does not exist. */
export interface Pair {
  /** With the ACL that its copy must have. An ephemeral node counts as missing. */
  readonly original: Original | null;
  readonly copy: SeenNode | null;
  readonly receipt: Found<Receipt> | null;
}

/** A change at the target. `stat` is that of the copy. */
export type Step =
  | { readonly type: "create"; readonly original: Original }
  | { readonly type: "setData"; readonly stat: Stat; readonly data: Buffer | null }
  | { readonly type: "setAcl"; readonly stat: Stat; readonly acl: readonly Acl[] }
  | { readonly type: "delete"; readonly stat: Stat }
  /** Writes a receipt for a node that equals its original. */
  | { readonly type: "adopt"; readonly stat: Stat }
  /** Deletes a receipt whose node is gone. */
  | { readonly type: "forget" };

/** With both a step and a conflict, the step overwrites what another writer has written. */
export interface Plan {
  readonly step?: Step;
  readonly conflict?: string;
}

export function planStep({ original, copy, receipt }: Pair, policy: ConflictPolicy): Plan {
  if (copy === null) {
    if (original !== null) return { step: { type: "create", original } };
    return receipt === null ? {} : { step: { type: "forget" } };
  }
  const { stat } = copy;
  if (stat.ephemeralOwner !== 0n) return { conflict: "it is an ephemeral znode at the target" };
  const step: Step | null = original === null ? { type: "delete", stat } : change(original, copy);
  // The deletion of the last child leads back to this node.
  const plan = step === null || (step.type === "delete" && stat.numChildren > 0) ? {} : { step };
  if (receipt !== null && proves(receipt, stat)) return plan;
  if (step === null) {
    return receipt !== null || policy === "overwrite" ? { step: { type: "adopt", stat } } : {};
  }
  const conflict =
    receipt === null ? "the mirror did not write it" : "another client changed the copy";
  if (policy !== "overwrite") return { conflict };
  return "step" in plan ? { step, conflict } : {};
}

function proves({ value, stat }: Found<Receipt>, copy: Stat): boolean {
  const mzxid = value.mzxid ?? String(stat.mzxid);
  // Versions have 32 bits, and wrap around.
  return String(copy.mzxid) === mzxid && ((copy.aversion - value.aversion) | 0) <= 0;
}

/**
 * No request sets data and ACL together. Former readers must not see the new data, and new readers
 * must not see the former data. So the data changes under an ACL of those who may read both. If
 * there is nobody, the ACL changes while the node is empty.
 */
function change(original: Original, { data, acl, stat }: SeenNode): Step | null {
  const setAcl: Step = { type: "setAcl", stat, acl: original.acl };
  const setData: Step = { type: "setData", stat, data: original.data };
  const empty = Buffer.alloc(0);
  const isSameData = (data ?? empty).equals(original.data ?? empty);
  if (isSameAcl(acl, original.acl)) return isSameData ? null : setData;
  if (isSameData) return setAcl;
  const shared = [...acl, ...original.acl].filter(
    (entry) => !reveals(entry) || (maySee(acl, entry.id) && maySee(original.acl, entry.id)),
  );
  if (shared.some(reveals)) return isSameAcl(shared, acl) ? setData : { ...setAcl, acl: shared };
  return (data ?? empty).length === 0 ? setAcl : { ...setData, data: empty };
}

/** An administrator counts as a reader, because it can give itself the permission. */
function reveals({ perms }: Acl): boolean {
  return (perms & (Perms.read | Perms.admin)) !== 0;
}

function maySee(acl: readonly Acl[], who: Id): boolean {
  return acl.filter(reveals).some(({ id }) => id.scheme === "world" || isSameId(id, who));
}
