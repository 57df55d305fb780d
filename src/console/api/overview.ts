/** The calls of the Overview page: ensemble status, history and leadership transfer. */
import * as v from "valibot";
import { returns, type Calls, type Unavailable } from "./call.ts";

export type Tone = "good" | "warn" | "bad" | "plain";

/** A metric is null if the member does not report it. */
export interface MemberView {
  readonly id: number | null;
  /** Its address, or the name of its pod. */
  readonly name: string;
  /** "Server 2", or the name. */
  readonly title: string;
  readonly role: string | null;
  readonly problem: string | null;
  /** The underlying server or network error. */
  readonly detail: string | null;
  readonly lag: number | null;
  readonly syncMs: number | null;
  readonly clients: number | null;
  readonly version: string | null;
}

export type PlotMetric = "requests" | "writeMs" | "syncMs" | "outstanding";

export interface Line {
  /** One value for each step; null is a gap. */
  readonly values: readonly (number | null)[];
  /** The value of the last seconds. */
  readonly now: number | null;
}

export interface Plots {
  readonly fromMs: number;
  readonly stepMs: number;
  /** One line for each member, in the order of the members. */
  readonly lines: Readonly<Record<PlotMetric, readonly Line[]>>;
  /** The titles of the members whose `writeMs` is a mean, and not the 99th percentile. */
  readonly means: readonly string[];
  readonly missing: readonly Unavailable[];
}

export interface EventView {
  readonly id: number;
  readonly ms: number;
  /** Present if the event happened at an unknown time between this one and `ms`. */
  readonly earliestMs?: number;
  readonly tone: Tone;
  readonly text: string;
}

export interface HandOverChoice {
  readonly leader: number;
  /** The other voters, each with the reason why it cannot lead now, or null. */
  readonly targets: readonly { readonly id: number; readonly hindrance: string | null }[];
}

/** The tree size on one member. A metric is null if the member does not report it. */
export interface TreeSize {
  readonly nodes: number;
  readonly ephemerals: number | null;
  /** Of paths and values. */
  readonly bytes: number | null;
  /** The data's memory usage and limit. */
  readonly room: { readonly usedBytes: number; readonly maxBytes: number } | null;
}

export interface OverviewView {
  readonly atMs: number;
  readonly state: "well" | "degraded" | "down" | "unknown";
  /** The rest of a sentence that begins with "The ensemble". */
  readonly reason: string;
  /** The steps to take, the most urgent first. */
  readonly next: readonly string[];
  readonly members: readonly MemberView[];
  /** What is missing from the member table, and why. */
  readonly unknown: readonly string[];
  /** Null if no member serves. */
  readonly size: TreeSize | null;
  /** A table that begins with its heading; empty without tenants. */
  readonly tenants: readonly (readonly string[])[];
  /** The names of those that are full, or nearly. */
  readonly fullTenants: readonly string[];
  readonly plots: Plots;
  /** The newest first. */
  readonly events: readonly EventView[];
  readonly hasMoreEvents: boolean;
  readonly handOver: HandOverChoice | Unavailable;
}

const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0));

export const overviewCalls = {
  overview: {
    needs: "look",
    input: v.object({ events: count }),
    result: returns<OverviewView>(),
  },
  handOver: {
    needs: "edit",
    input: v.object({ leader: count, target: count }),
    result: returns<{ readonly leader: number }>(),
    logged: ["leader", "target"],
  },
} satisfies Calls;
