/**
 * What remains of former ACLs whose entries were dropped: for each ACL and top-level subtree, the
 * smallest subtree that had it, and until when. A team's ACL is thus no obstacle to its neighbours.
 */
import type { Acl } from "../../wire/index.ts";
import { aclFootprint } from "../nodes/footprint.ts";

const BYTES_MAX = 1024 * 1024;
const LEVEL_BYTES = 8;
const LEVELS_MAX = 32;

/** A subtree, as a hash of each name in its path. A collision only makes readers need more. */
export type Scope = readonly number[];

export interface ForgottenAcl {
  readonly scope: Scope;
  /** Null stands for ACLs that are not known. */
  readonly acl: readonly Acl[] | null;
  readonly untilZxid: bigint;
}

export class ForgottenAcls {
  /** By the first level of the scope, and by the ACL. */
  readonly #groups = new Map<number | undefined, Map<ForgottenAcl["acl"], ForgottenAcl>>();
  #bytes = 0;

  all(): ForgottenAcl[] {
    return [...this.#groups.values()].flatMap((group) => [...group.values()]);
  }

  /** Returns those that may have been at or below `path`. */
  at(path: string): ForgottenAcl[] {
    if (path === "/") return this.all();
    const wanted = scopeOf(path);
    return [...(this.#groups.get(wanted[0])?.values() ?? [])].filter(
      ({ scope }) => sharedLevels(scope, wanted) === Math.min(scope.length, wanted.length),
    );
  }

  add(entry: ForgottenAcl): void {
    const group = this.#groups.get(entry.scope[0]) ?? new Map<ForgottenAcl["acl"], ForgottenAcl>();
    const before = group.get(entry.acl);
    const merged = before === undefined ? entry : merge(before, entry);
    this.#bytes += before ? LEVEL_BYTES * (merged.scope.length - before.scope.length) : size(entry);
    this.#groups.set(entry.scope[0], group.set(entry.acl, merged));
  }

  /**
   * Keeps the memory bounded, at the cost of the smallest subtree that takes more than half of it:
   * its ACLs become unknown. Returns the zxid before which that goes for the whole tree, or 0.
   */
  shrink(): bigint {
    if (this.#bytes <= BYTES_MAX) return 0n;
    const all = this.all();
    const { scope, entries } = findHeavySubtree(all, this.#bytes / 2);
    const untilZxid = entries.reduce((zxid, one) => later(zxid, one.untilZxid), 0n);
    this.#groups.clear();
    this.#bytes = 0;
    if (scope.length === 0) return untilZxid;
    const dropped = new Set(entries);
    for (const entry of all) if (!dropped.has(entry)) this.add(entry);
    this.add({ scope, acl: null, untilZxid });
    return 0n;
  }
}

/** Hashes each name by FNV-1a. The result is stored. */
export function scopeOf(path: string): Scope {
  const names = path.slice(1).split("/", LEVELS_MAX);
  return names.map((name) => {
    let hash = 0x811c9dc5;
    for (let at = 0; at < name.length; at++)
      hash = Math.imul(hash ^ name.charCodeAt(at), 0x01000193);
    return hash >>> 0;
  });
}

function findHeavySubtree(all: ForgottenAcl[], bytesMin: number) {
  const scope: number[] = [];
  for (let entries = all; ;) {
    const bytes = new Map<number | undefined, number>();
    for (const entry of entries) {
      const name = entry.scope[scope.length];
      bytes.set(name, (bytes.get(name) ?? 0) + size(entry));
    }
    const heavy = [...bytes].find(([, sum]) => sum > bytesMin)?.[0];
    if (heavy === undefined) return { scope, entries };
    entries = entries.filter((entry) => entry.scope[scope.length] === heavy);
    scope.push(heavy);
  }
}

function merge(left: ForgottenAcl, right: ForgottenAcl): ForgottenAcl {
  const scope = left.scope.slice(0, sharedLevels(left.scope, right.scope));
  return { scope, acl: left.acl, untilZxid: later(left.untilZxid, right.untilZxid) };
}

function sharedLevels(left: Scope, right: Scope): number {
  let levels = 0;
  while (levels < left.length && left[levels] === right[levels]) levels++;
  return levels;
}

function later(left: bigint, right: bigint): bigint {
  return left > right ? left : right;
}

function size({ scope, acl }: ForgottenAcl): number {
  return aclFootprint(acl ?? []) + LEVEL_BYTES * scope.length;
}
