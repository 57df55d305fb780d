/**
 * Reports changes of the ensemble as a whole, each once: it serves, it no longer serves, its
 * members have changed, or it has been waiting for something for long.
 */
import type { EnsembleStep } from "../plan/ensemble-action.ts";
import { hasQuorum, isHealthy, expectedMembers, type EnsembleView } from "../plan/ensemble-view.ts";
import { membersToReload } from "../plan/settings.ts";
import type { MemberReport } from "./local-member.ts";

/** Something that happened to the ensemble. */
export type EnsembleEvent =
  /** A quorum serves, for the first time or again. */
  | { readonly kind: "serving"; readonly members: readonly MemberReport[] }
  /** The quorum that served is gone. */
  | { readonly kind: "quorumLost" }
  /** No quorum has served for some time. */
  | { readonly kind: "stillWaiting" }
  /** The ensemble matches its spec, with a new membership. */
  | { readonly kind: "membersChanged"; readonly members: readonly MemberReport[] }
  /** All members have reloaded their settings, without a restart. */
  | { readonly kind: "settingsTakenUp" }
  /** Something that is correct, but that the user may not expect. */
  | { readonly kind: "note"; readonly text: string }
  /** There is something to do, but no safe step now. */
  | { readonly kind: "waiting"; readonly reason: string };

/** How long the announcement waits for members that the quorum does not need. */
const ANNOUNCE_HOLD_MS = 1000;
/** How long there may be no quorum, as during a change of leader, before that is reported. */
const QUORUM_GRACE_MS = 1000;
const STILL_WAITING_MS = 15_000;
/** How long the reason for a wait must stay the same before it is reported. */
const WAIT_GRACE_MS = 5000;

export interface AnnouncerOptions {
  readonly report: () => readonly MemberReport[];
  readonly onEvent: (event: EnsembleEvent) => void;
}

export class Announcer {
  readonly #options: AnnouncerOptions;
  #isAnnounced = false;
  /** When the quorum began to serve without interruption; null while it does not serve. */
  #servingSinceMs: number | null = null;
  /** When the quorum was first seen to be missing; null while it serves. */
  #missingSinceMs: number | null = null;
  /** When a quorum was last seen, or when the wait for one was last reported. */
  #waitingSinceMs: number;
  #members = "";
  #isReloading = false;
  #wait: { readonly reason: string; readonly sinceMs: number; isReported: boolean } | null = null;

  constructor(options: AnnouncerOptions, nowMs: number) {
    this.#options = options;
    this.#waitingSinceMs = nowMs;
  }

  /** Reports what is new in `view`; `step` is the planner's answer to it. */
  update(view: EnsembleView, step: EnsembleStep, nowMs: number): void {
    if (!hasQuorum(view)) {
      this.#updateWithoutQuorum(nowMs);
      return;
    }
    this.#servingSinceMs ??= nowMs;
    this.#missingSinceMs = null;
    this.#waitingSinceMs = nowMs;
    const isComplete = expectedMembers(view).every((member) => isHealthy(view, member));
    const isHeldLongEnough = nowMs - this.#servingSinceMs >= ANNOUNCE_HOLD_MS;
    if (!this.#isAnnounced && (isComplete || isHeldLongEnough)) {
      this.#isAnnounced = true;
      this.#reportMembers("serving", view);
    }
    if (!this.#isAnnounced) return;
    if (step.action.kind === "none") this.#reportMembers("membersChanged", view);
    this.#updateSettings(view);
    this.#updateWait(step, nowMs);
  }

  #updateWithoutQuorum(nowMs: number): void {
    this.#servingSinceMs = null;
    // An idle ensemble is polled rarely, so the time since the last poll proves nothing.
    this.#missingSinceMs ??= nowMs;
    if (this.#isAnnounced && nowMs - this.#missingSinceMs >= QUORUM_GRACE_MS) {
      this.#isAnnounced = false;
      this.#options.onEvent({ kind: "quorumLost" });
    }
    if (nowMs - this.#waitingSinceMs < STILL_WAITING_MS) return;
    this.#waitingSinceMs = nowMs;
    this.#options.onEvent({ kind: "stillWaiting" });
  }

  #reportMembers(kind: "serving" | "membersChanged", { observed }: EnsembleView): void {
    const { voters = [], observers = [] } = observed.committed ?? {};
    const members = JSON.stringify([voters.toSorted(), observers.toSorted()]);
    if (kind === "membersChanged" && members === this.#members) return;
    this.#members = members;
    this.#options.onEvent({ kind, members: this.#options.report() });
  }

  #updateSettings(view: EnsembleView): void {
    const wasReloading = this.#isReloading;
    // A member that has just started has read the newest settings, but may not report them yet.
    const sids = membersToReload(view);
    const members = view.observed.members.filter(({ sid }) => sids.includes(sid));
    this.#isReloading = members.some(({ report }) => report?.settings !== undefined);
    if (wasReloading && !this.#isReloading) this.#options.onEvent({ kind: "settingsTakenUp" });
  }

  #updateWait({ action, reason }: EnsembleStep, nowMs: number): void {
    if (action.kind !== "wait") this.#wait = null;
    else if (this.#wait?.reason !== reason)
      this.#wait = { reason, sinceMs: nowMs, isReported: false };
    const wait = this.#wait;
    if (wait === null || wait.isReported || nowMs - wait.sinceMs < WAIT_GRACE_MS) return;
    wait.isReported = true;
    this.#options.onEvent({ kind: "waiting", reason });
  }
}
