/**
 * The messages between the holder of a lock and its watchdog. Times are readings of the machine's
 * monotonic clock, so a message that waits in the pipe cannot extend a lease.
 */
import type { Clock } from "../../base/index.ts";
import type { ClockOffsets } from "../sleep-clock.ts";

export type Variables = Readonly<Record<string, string | undefined>>;

/** The proof that a session lives. */
export interface Lease {
  /** When the newest confirmed request was sent. */
  readonly confirmedMs: number;
  readonly timeoutMs: number;
  /** Read before `confirmedMs`. They reveal a later sleep of the machine. */
  readonly offsets: ClockOffsets;
}

/** A message to the watchdog. */
export type Order =
  | {
      readonly type: "start";
      readonly command: readonly string[];
      readonly env: Variables;
      readonly descriptors: readonly number[];
      readonly lease: Lease;
    }
  | { readonly type: "renew"; readonly lease: Lease }
  /** Somebody else may have the lock already. */
  | { readonly type: "revoke" }
  | { readonly type: "signal"; readonly signal: NodeJS.Signals };

/** How a command has ended. No process of its group is left. */
export type Outcome =
  /** The code is 128 plus the signal's number if a signal has ended the command. */
  | { readonly kind: "exited"; readonly exitCode: number }
  | { readonly kind: "notStarted"; readonly errno: string }
  /** The lease ran out or was revoked while the command ran. */
  | { readonly kind: "stopped" }
  /** The watchdog died, so the holder has killed the command. */
  | { readonly kind: "unguarded" };

/** A message from the watchdog. */
export type Report =
  | { readonly type: "ready" }
  | { readonly type: "started"; readonly pid: number }
  | { readonly type: "ended"; readonly outcome: Outcome };

/** The clocks that all processes of the machine share. */
export const machineClock: Clock = {
  monotonicMs: () => Number(process.hrtime.bigint() / 1000n) / 1000,
  wallMs: () => Date.now(),
};
