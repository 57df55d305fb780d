/** Compares a node with its copy and decides on the next step. It does no I/O. */
import { Perms, type Acl, type Stat } from "../../wire/index.ts";
import { FILL_PERMS, interimAcl, lastingAcl, type Identity } from "../rules/index.ts";
import type { KindAndStat } from "./kinds.ts";
import type { ConflictPolicy } from "./mirror-options.ts";
import type { Receipt } from "./state-format.ts";
import type { Found } from "./stored-state.ts";

export interface SeenNode extends KindAndStat {
  readonly data: Buffer | null;
  readonly acl: readonly Acl[];
}

interface Original extends Omit<SeenNode, "stat"> {
  /** The least version of its copy; undefined if any will do. */
  readonly version?: number | undefined;
}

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
  | ({ readonly type: "setData"; readonly stat: Stat } & Pick<Original, "data" | "version">)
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

export interface Conditions {
  readonly policy: ConflictPolicy;
  readonly writer: Identity;
  /** Whether the writer must be able to write the copy's children after this step. */
  readonly fills: boolean;
  /** Whether a copy needs no receipt. @default false */
  readonly isExclusive?: boolean | undefined;
}

export function planStep({ original, copy, receipt }: Pair, conditions: Conditions): Plan {
  const { policy, writer, fills } = conditions;
  if (copy === null) {
    if (original === null) return receipt === null ? {} : { step: { type: "forget" } };
    const transition = { before: undefined, after: original.acl, needs: fills ? FILL_PERMS : 0 };
    const acl = interimAcl(transition, writer) ?? original.acl;
    const { data, version, storedOwner } = original;
    return { step: { type: "create", original: { data, acl, version, storedOwner } } };
  }
  const { stat } = copy;
  if (stat.ephemeralOwner !== 0n) return { conflict: "it is an ephemeral znode at the target" };
  const isOwn = conditions.isExclusive === true || isProven({ copy, receipt });
  const mayWrite = isOwn || policy === "overwrite";
  if (original === null && stat.numChildren > 0 && mayWrite) {
    // The deletion of the last child leads back to this node.
    const step = change({ ...copy, acl: lastingAcl(copy.acl) }, copy, conditions);
    return step ? { step } : {};
  }
  const step: Step | null =
    original === null
      ? { type: "delete", stat }
      : change(original, copy, { ...conditions, fills: fills && mayWrite });
  if (isOwn) return step === null ? {} : { step };
  if (step === null) {
    return receipt !== null || policy === "overwrite" ? { step: { type: "adopt", stat } } : {};
  }
  const conflict =
    receipt === null ? "the mirror did not write it" : "another client changed the copy";
  return mayWrite ? { step, conflict } : { conflict };
}

/** Whether a copy is as the mirror has written it. */
export function isProven({ copy, receipt }: Omit<Pair, "original">): boolean {
  if (copy === null || receipt === null) return false;
  const mzxid = receipt.value.mzxid ?? String(receipt.stat.mzxid);
  // Versions have 32 bits, and wrap around.
  const foreignAcls = (copy.stat.aversion - receipt.value.aversion) | 0;
  return String(copy.stat.mzxid) === mzxid && foreignAcls <= 0;
}

export function hasSameData(original: Original, copy: SeenNode): boolean {
  const empty = Buffer.alloc(0);
  return (copy.data ?? empty).equals(original.data ?? empty);
}

/** Returns the next of up to three steps: an interim ACL, the data, and the copy's own ACL. */
function change(original: Original, copy: SeenNode, { writer, fills }: Conditions): Step | null {
  const { acl, stat } = copy;
  const { data, version } = original;
  const isBehind = version !== undefined && stat.version < version;
  const isCurrent = hasSameData(original, copy) && !isBehind;
  const needs = (isCurrent ? 0 : Perms.write) | (fills ? FILL_PERMS : 0);
  const interim = interimAcl({ before: acl, after: original.acl, needs }, writer);
  if (interim !== null) return { type: "setAcl", stat, acl: interim };
  if (!isCurrent) return { type: "setData", stat, data, version };
  const isTooEarly = fills && !writer.may(original.acl, FILL_PERMS);
  if (isTooEarly || writer.isStoredAs(original.acl, acl)) return null;
  return { type: "setAcl", stat, acl: original.acl };
}
