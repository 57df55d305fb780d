/**
 * Remembers the addresses at which a request has just timed out. A request in a hurry gives such a
 * member less time. It still asks, so no answer from the past ever stands in for a present one.
 */
import type { Answer } from "../../admin/index.ts";
import { onAbort, type Timers } from "../../system/index.ts";

/** Longer than a healthy member needs. An edit waits so long twice: to plan, and before it acts. */
const HURRIED_TIMEOUT_MS = 100;

/** The time for any member in a hurry, while a user waits for the status of an edit. */
const EDIT_TIMEOUT_MS = 1000;

/** After this time, a member gets the full timeout again, even in a hurry. */
const SILENT_MS_MAX = 60_000;

export interface Patience {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** See `EnsembleTarget.hurry`. */
  readonly hurry: AbortSignal | undefined;
  /** See `EnsembleTarget.isEdited`. */
  readonly isEdited?: (() => boolean) | undefined;
}

export class SilentMembers {
  readonly #timers: Timers;
  /** When the last request timed out, by address, oldest first. */
  readonly #timedOutMs = new Map<string, number>();

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Runs `request`, which must end with a failure when its signal aborts. */
  async ask<T>(
    address: string,
    { timeoutMs, signal, hurry, isEdited }: Patience,
    request: (limited: AbortSignal) => Promise<Answer<T>>,
  ): Promise<Answer<T>> {
    const limited = new AbortController();
    const end = (): void => limited.abort();
    const timeOut = (): void => {
      this.#note(address);
      end();
    };
    const cancels = [onAbort(signal, end), this.#timers.start(timeoutMs, timeOut)];
    const inHurryAfter = (afterMs: number, action: () => void): void => {
      cancels.push(this.#timers.start(afterMs, () => void cancels.push(onAbort(hurry, action))));
    };
    if (hurry !== undefined && this.#isSilent(address)) inHurryAfter(HURRIED_TIMEOUT_MS, end);
    else if (isEdited !== undefined) inHurryAfter(EDIT_TIMEOUT_MS, () => isEdited() && timeOut());
    try {
      const answer = await request(limited.signal);
      if (answer.ok) this.#timedOutMs.delete(address);
      return answer;
    } finally {
      for (const cancel of cancels) cancel();
    }
  }

  #isSilent(address: string): boolean {
    const timedOutMs = this.#timedOutMs.get(address) ?? -Infinity;
    return this.#timers.monotonicMs() - timedOutMs < SILENT_MS_MAX;
  }

  #note(address: string): void {
    this.#timedOutMs.delete(address);
    for (const other of this.#timedOutMs.keys()) {
      if (this.#isSilent(other)) break;
      this.#timedOutMs.delete(other);
    }
    this.#timedOutMs.set(address, this.#timers.monotonicMs());
  }
}
