/** What the plan of a move is made from, and what it records. */
import type { Move } from "../api/move-schema.ts";
import type { ReportedTenant } from "../plan/ensemble-observed.ts";
import type { Hold } from "./holds.ts";

/** The part of a claim's status that a step changes. */
export interface MoveRecord {
  readonly move: Move | undefined;
  readonly ensemble?: Move["to"];
  readonly copies?: readonly string[];
}

/** An ensemble that grants the claim. */
export interface Side {
  readonly key: string;
  readonly uid: string;
  /** The identity of its data, which a restore or a recovery changes. */
  readonly ensembleUid: string | undefined;
  readonly path: string;
  /** Infinite where the grant has no limit. */
  readonly quota: { readonly znodes: number; readonly bytes: number };
  readonly sessionTimeoutMsMax: number;
  /** Changes with anything that a running copier cannot follow. */
  readonly digest: string;
  /** What the members' Secret has for the claim. */
  readonly hold: Hold | undefined;
  /** The tenant of that Secret, once every member that may serve enforces it. */
  readonly tenant: Pick<ReportedTenant, "state" | "isCopy" | "znodes" | "bytes"> | undefined;
  /** Undefined while no member serves. */
  readonly hasOldMembers: boolean | undefined;
}

/** Why an ensemble cannot take part. */
export interface NoSide {
  readonly problem: string;
}

/** The Job of the present attempt. */
export interface CopierFacts {
  readonly exists: boolean;
  /** Whether the operator was interrupted before it had created all that the pod needs. */
  readonly lacksSecret?: boolean;
  /** Why it has ended, or cannot be trusted. */
  readonly failure?: string;
  /** Why it has no report. */
  readonly problem?: string | undefined;
  /** Whether that problem keeps its pod from starting until somebody acts. */
  readonly isRefused?: boolean;
  readonly report?: {
    readonly state: "behind" | "caughtUp" | "verified";
    readonly detail?: string | undefined;
    readonly awaitsSessions?: boolean | undefined;
    readonly isBlocked?: boolean | undefined;
  };
}

export interface MoveFacts {
  /** `spec.ensemble` */
  readonly wanted: Move["to"];
  /** The ensemble that has the data. */
  readonly home: Move["to"];
  readonly move: Move | undefined;
  readonly copies: readonly string[];
  readonly source: Side | NoSide;
  readonly target: Side | NoSide;
  readonly copier: CopierFacts;
  readonly nowMs: number;
  /** For the next attempt. */
  readonly newAttempt: string;
}
