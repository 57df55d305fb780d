/**
 * Tells which children are up to date. A child is up to date if its wanted form was applied and
 * nobody has changed it since. After a restart, the operator does not know that. Then the child
 * must contain everything that is wanted, with the mark of what was applied. Changes are detected
 * against the object that the API server returned, not the one that was sent, because the API
 * server rewrites some values.
 */
import { createHash } from "node:crypto";
import type { KubeObject, Manifest } from "../../kube/index.ts";
import { annotationsOf } from "./cluster-reader.ts";

/** Annotation with the hash of what was applied. It reveals fields that are no longer wanted. */
const MARK = "ensemble.dev/applied";

/** Marks without this prefix are from 0.2.0, which never pruned fields of backup children. */
const MARK_PREFIX = "2:";

interface Applied {
  readonly mark: string;
  /** The hash of the object as the API server returned it. */
  readonly fingerprint: string;
}

/** Remembers what was applied, by the uid of the object. */
export class AppliedChildren {
  readonly #applied = new Map<string, Applied>();

  /** Whether there is nothing to apply. */
  isApplied(wanted: Manifest, live: KubeObject | undefined): boolean {
    if (live === undefined) return false;
    const mark = markOf(wanted);
    const before = this.#applied.get(live.metadata.uid);
    if (before?.mark === mark && before.fingerprint === fingerprintOf(live)) return true;
    if (before !== undefined || !contains(live, marked(wanted))) return false;
    this.remember(wanted, live);
    return true;
  }

  /** Remembers the object that the API server returned when `wanted` was applied. */
  remember(wanted: Manifest, live: KubeObject): void {
    this.#applied.set(live.metadata.uid, {
      mark: markOf(wanted),
      fingerprint: fingerprintOf(live),
    });
  }

  /** Forgets an object that is gone. */
  forget(uid: string): void {
    this.#applied.delete(uid);
  }
}

/** Returns the manifest with its mark, as it is applied. */
export function marked(manifest: Manifest): Manifest {
  const annotations = { ...annotationsOf(manifest), [MARK]: markOf(manifest) };
  return { ...manifest, metadata: { ...manifest.metadata, annotations } };
}

/** True if all of the operator's fields of an object count as applied. */
export function isMarked(object: KubeObject): boolean {
  return annotationsOf(object)[MARK]?.startsWith(MARK_PREFIX) === true;
}

/** Whether `live` was last applied in the form of `wanted`. */
export function hasMarkOf(live: KubeObject | undefined, wanted: Manifest): boolean {
  return live !== undefined && annotationsOf(live)[MARK] === markOf(wanted);
}

function markOf(manifest: Manifest): string {
  return MARK_PREFIX + hashOf(manifest);
}

/** Hashes an object without the fields that change by themselves. */
function fingerprintOf(object: KubeObject): string {
  const { labels, annotations, ownerReferences } = object.metadata as Record<string, unknown>;
  const rest: Record<string, unknown> = { ...object, metadata: undefined, status: undefined };
  return hashOf([labels, annotations, ownerReferences, rest]);
}

export function hashOf(value: unknown): string {
  return createHash("sha256").update(JSON.stringify(value)).digest("base64url").slice(0, 16);
}

/** Whether `live` contains everything in `wanted`. It may have more fields. */
function contains(live: unknown, wanted: unknown): boolean {
  if (Array.isArray(wanted)) {
    if (!Array.isArray(live) || live.length !== wanted.length) return false;
    return wanted.every((item, index) => contains(live[index], item));
  }
  if (typeof wanted !== "object" || wanted === null) return live === wanted;
  if (typeof live !== "object" || live === null) return false;
  return Object.entries(wanted).every(
    ([key, value]) =>
      value === undefined || contains((live as Record<string, unknown>)[key], value),
  );
}
