/** The recovery target that a user asks for. */

export type RecoveryTarget = (
  | { readonly kind: "latest" } // The end of the archive.
  | { readonly kind: "zxid"; readonly zxid: bigint } // Right after this transaction.
  | { readonly kind: "before"; readonly zxid: bigint } // Right before this transaction.
  | { readonly kind: "time"; readonly timeMs: number } // The last moment up to this time.
) & {
  /** Whether to ignore corruption and digest mismatches, and report what may be missing. */
  readonly isForced?: boolean;
};

/** Whether the target is at or after a transaction. */
export function isReached(
  target: RecoveryTarget,
  { exactFrom, timeMs }: { readonly exactFrom: bigint; readonly timeMs: number },
): boolean {
  switch (target.kind) {
    case "latest":
      return true;
    case "zxid":
      return exactFrom <= target.zxid;
    case "before":
      return exactFrom < target.zxid;
    case "time":
      return timeMs <= target.timeMs;
  }
}
