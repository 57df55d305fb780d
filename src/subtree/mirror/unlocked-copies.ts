/**
 * The copies that may have an interim ACL, and the ACL that each gets if the work ends now. That
 * needs no source, which may be gone at a failover.
 */
import { walkAll } from "../../client/walk-subtree.ts";
import { childrenOf } from "../../recipes/index.ts";
import { Perms, type Acl } from "../../wire/index.ts";
import { isInterim, lastingAcl, type Target } from "../rules/index.ts";
import { pathAt } from "../subtree-format.ts";
import { hasSameData, isProven, type Pair, type Step } from "./plan-step.ts";
import type { TargetWriter } from "./target-writer.ts";

interface Unlocked {
  /** The ACL for the original's data. Without an original, the lasting entries remain. */
  readonly acl?: readonly Acl[] | undefined;
  /** The ACL for the data that is yet to be replaced, which `mzxid` identifies. */
  readonly former?: { readonly mzxid: bigint; readonly acl: readonly Acl[] } | undefined;
  /** Whether its children or its counter may be unfinished. */
  readonly isHeld: boolean;
}

export interface LockParts {
  readonly target: Target;
  /** Returns a string if the copy is unreadable. */
  readonly readCopy: (subpath: string) => Promise<Omit<Pair, "original"> | string>;
  readonly writer: TargetWriter;
  /** Whether a copy needs no receipt. */
  readonly isExclusive: boolean;
}

export class UnlockedCopies {
  readonly #all = new Map<string, Unlocked>();

  get subpaths(): string[] {
    return [...this.#all.keys()];
  }

  clear(): void {
    this.#all.clear();
  }

  /** Call it before each step, and when none is left. Calls for one path must be in order. */
  note(subpath: string, { original, copy }: Pair, step: Step | undefined, isHeld: boolean): void {
    if (!isInterim(aclSetBy(step)) && !isInterim(copy?.acl ?? [])) {
      this.#all.delete(subpath);
      return;
    }
    let former: Unlocked["former"];
    if (original !== null && copy !== null && !hasSameData(original, copy)) {
      const { mzxid } = copy.stat;
      // An interim ACL may lack entries of the one that it has replaced.
      const known = this.#all.get(subpath)?.former;
      former = known?.mzxid === mzxid ? known : { mzxid, acl: lastingAcl(copy.acl) };
    }
    this.#all.set(subpath, { acl: original?.acl, former, isHeld });
  }

  /** Gives each copy the ACL that belongs to its data. Those for which that fails remain noted. */
  async lock(parts: LockParts): Promise<void> {
    if (this.#all.size === 0) return;
    const mayInherit = await parts.target.isProtected();
    const visit = (subpath: string): Promise<string[]> =>
      this.#lockOne(subpath, parts, mayInherit).catch(() => []);
    await walkAll(this.subpaths, visit, { order: "depthFirst" });
  }

  /** Returns the children that may have inherited the interim ACL. */
  async #lockOne(subpath: string, parts: LockParts, mayInherit: boolean): Promise<string[]> {
    const { target, readCopy, writer, isExclusive } = parts;
    const found = await readCopy(subpath);
    // An interim ACL lets the mirror read.
    if (typeof found === "string" || found.copy === null || !isInterim(found.copy.acl)) {
      this.#all.delete(subpath);
      return [];
    }
    const { stat } = found.copy;
    const { acl: own = found.copy.acl, former, isHeld } = this.#noted(subpath);
    const isUndone = former?.mzxid === stat.mzxid;
    const acl = lastingAcl(isUndone ? former.acl : own);
    const path = pathAt(target.root, subpath);
    const names = mayInherit ? await childrenOf(target.client, path, {}) : [];
    const children = names.map((name) => `${subpath}/${name}`).filter((one) => !this.#all.has(one));
    // No later run could complete such a copy.
    const locksOut = (isHeld || isUndone) && !target.writer.may(acl, Perms.admin);
    // The receipt of the step would hide the change of another client.
    if (locksOut || !(isExclusive || isProven(found))) return children;
    await writer.execute(subpath, { type: "setAcl", stat, acl }, true);
    this.#all.delete(subpath);
    return children;
  }

  /** An inherited interim ACL is noted only when it is found. */
  #noted(subpath: string): Unlocked {
    const unlocked = this.#all.get(subpath) ?? { isHeld: true };
    this.#all.set(subpath, unlocked);
    return unlocked;
  }
}

function aclSetBy(step: Step | undefined): readonly Acl[] {
  if (step?.type === "create") return step.original.acl;
  return step?.type === "setAcl" ? step.acl : [];
}
