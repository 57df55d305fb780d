/**
 * Mirror options. A `place` is a path relative to the subtree root: "" is the root and "/a" is its
 * child. A znode and its copy have the same relative path.
 */
import type { EnsembleClient } from "../../client/index.ts";
import type { Acl } from "../../wire/index.ts";
import type { PathFilter } from "./path-filter.ts";

/** What happens to a node at the target that another writer has written. */
export type ConflictPolicy = "keep" | "overwrite" | "fail";

/** The source or the target. */
export interface MirrorEnd {
  /** The path of the subtree. */
  readonly root: string;
  /** Makes a client that has no chroot and does not renew its session. */
  readonly connect: () => Promise<EnsembleClient>;
}

/** The source or the target, with a session. */
export interface Side {
  readonly client: EnsembleClient;
  readonly root: string;
}

export interface Sides {
  readonly source: Side;
  readonly target: Side;
}

export interface MirrorOptions {
  readonly source: MirrorEnd;
  readonly target: MirrorEnd;
  readonly filter: PathFilter;
  readonly onConflict: ConflictPolicy;
  /** The ACL of all copies; null copies the ACL of each node. */
  readonly acl: readonly Acl[] | null;
  /** Whether to open copies that `ensemble.acl.inherit` protects. `acl` implies it. */
  readonly allowsOpen?: boolean;
  /** Whether to raise sequence counters to those of the source. @default true */
  readonly keepsCounters?: boolean;
  /** The most numbers to skip for a counter at a time. @default as for an import */
  readonly raiseMax?: number;
  /** The pause between two searches for changes that no event reports. */
  readonly rescanMs: number;
  /** Whether to end when the target has caught up. */
  readonly isOnce: boolean;
  /** Whether a one-time copy may have znodes from different times. @default false */
  readonly allowsInconsistent?: boolean;
  /** Whether to accept, at startup, a different source from the one previously mirrored. */
  readonly acceptsSource: boolean;
  /**
   * Whether the caller keeps all other clients from the target. The mirror then stores no state
   * there, takes every znode for its own, raises versions to those of the source, and keeps the
   * kinds of znodes.
   *
   * @default false
   */
  readonly isExclusive?: boolean;
}
