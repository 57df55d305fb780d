/**
 * Counts the leadership transfers that failed in a row under the same leader. After some failures
 * the planner stops a leader without a leadership transfer. The count may be lost at any moment.
 */
export class FailedHandOvers {
  #leader: number | null = null;
  #count = 0;

  /** Records a leadership transfer that failed while `leader` led. */
  note(leader: number): void {
    this.#count = this.under(leader) + 1;
  }

  /** Returns how many failed in a row under this leader. Forgets those under another leader. */
  under(leader: number | null): number {
    if (leader === null) return 0;
    if (leader !== this.#leader) this.#count = 0;
    this.#leader = leader;
    return this.#count;
  }
}
