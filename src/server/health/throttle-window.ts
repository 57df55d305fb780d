/** Tells which share of each tenant's recent requests a rate limit has delayed. */
import type { TenantReport } from "../../admin/index.ts";
import { forEachInSteps, type Steps } from "../../base/index.ts";
import { LIMITS, type TenantShare } from "../../health/index.ts";

const WINDOW_MS = LIMITS.throttled.minutes * 60_000;

/** The counts of the tenants that have sent requests, by name. */
type Counts = Map<string, { readonly requests: number; readonly delayed: number }>;

export class ThrottleWindow {
  /** Shares count from `#older`, which is between a half and a whole window old. */
  #older: Counts = new Map();
  #newer: Counts = new Map();
  #newerAtMs: number;

  constructor(nowMs: number) {
    this.#newerAtMs = nowMs;
  }

  /** Returns the tenants with enough delays to judge. Call it at least once a minute. */
  *measure(tenants: readonly TenantReport[], nowMs: number): Steps<TenantShare[]> {
    const isDue = nowMs - this.#newerAtMs >= WINDOW_MS / 2;
    if (isDue) {
      this.#older = this.#newer;
      this.#newer = new Map();
      this.#newerAtMs = nowMs;
    }
    const shares: TenantShare[] = [];
    yield* forEachInSteps(tenants, ({ name, path, usage }) => {
      const now = { requests: usage.requests, delayed: usage.delayed_requests };
      if (isDue && now.requests > 0) this.#newer.set(name, now);
      const then = this.#older.get(name) ?? { requests: 0, delayed: 0 };
      const delayed = now.delayed - then.delayed;
      if (delayed < LIMITS.throttled.count) return;
      // A request is counted only when its delay ends.
      const share = delayed / Math.max(delayed, now.requests - then.requests);
      shares.push({ name, path, share });
    });
    return shares;
  }
}
