/** The calls of the Load and Checks pages: the results of `top` and `doctor`. */
import { object } from "valibot";
import { returns, type Calls } from "./call.ts";

/** Rates per second; null if unknown. */
export interface RatesView {
  readonly requests: number;
  readonly reads: number | null;
  readonly writes: number | null;
  readonly events: number | null;
  readonly bytes: number | null;
  readonly errors: number | null;
  readonly errorCodes: Readonly<Record<string, number>>;
}

export interface LoadView {
  readonly servers: number;
  readonly serving: number;
  readonly total: RatesView;
  readonly sampled: boolean;
  /** The heaviest first. `treePath` is null for a node outside the console's chroot. */
  readonly paths: readonly (RatesView & { readonly path: string; treePath: string | null })[];
  readonly clients: readonly (RatesView & {
    readonly address: string;
    readonly session: string;
    readonly server: string;
    readonly tenant?: string;
  })[];
  /** Every full or nearly full tenant, and then the heaviest others. */
  readonly tenants: readonly (RatesView & {
    readonly name: string;
    readonly sessions: number;
    readonly delayed: number;
    /** These two are percentages in words. */
    readonly time: string;
    readonly quota: string;
    readonly isFull: boolean;
  })[];
  readonly unknown: readonly string[];
}

export interface CheckView {
  readonly check: string;
  /** What was verified, if the check ran completely and had no findings. */
  readonly passed?: string;
  readonly findings: readonly {
    readonly kind: "error" | "warning";
    readonly servers: readonly string[];
    readonly problem: string;
    readonly cure: string;
  }[];
  readonly notChecked: readonly {
    readonly servers: readonly string[];
    readonly reason: string;
    readonly remedy: string;
  }[];
  readonly docs: string;
}

export interface ChecksView {
  /** When the checks began. */
  readonly atMs: number;
  readonly state: "down" | "unknown" | "error" | "warning" | "ok";
  readonly errors: number;
  readonly warnings: number;
  readonly checks: readonly CheckView[];
  /** The command line that makes the same checks, and takes more options. */
  readonly command: string;
}

export const diagnosisCalls = {
  load: { needs: "look", input: object({}), result: returns<LoadView>() },
  checks: { needs: "look", input: object({}), result: returns<ChecksView>() },
} satisfies Calls;
