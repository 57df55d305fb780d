/**
 * The servers that won an election, and then went silent or were not joined. They would win the
 * next one too, so they give way for a while; that includes this server.
 *
 * Only the time in elections counts. An attempt to join another unreachable winner can take
 * `initLimit`, and two of them would otherwise take turns forever.
 */

/** Far longer than an election of the others takes. It is lost if they cannot elect after all. */
const GIVES_WAY_MS = 2000;

export class FailedWinners {
  /** The time that each has left. */
  readonly #leftMs = new Map<bigint, number>();
  /** The newest round that each is known to have won. */
  readonly #rounds = new Map<bigint, bigint>();
  #electionMs = 0;

  /** How long this server has been electing since its last role. */
  get electionMs(): number {
    return this.#electionMs;
  }

  has(sid: bigint): boolean {
    return (this.#leftMs.get(sid) ?? 0) > this.#electionMs;
  }

  add(sid: bigint): void {
    this.#leftMs.set(sid, this.#electionMs + GIVES_WAY_MS);
  }

  /** Each win gets one try: the last one may have failed because only this server saw a quorum. */
  noteWin(sid: bigint, round: bigint): void {
    if (round <= (this.#rounds.get(sid) ?? -1n)) return;
    this.#rounds.set(sid, round);
    this.#leftMs.delete(sid);
  }

  elapse(ms: number): void {
    this.#electionMs += ms;
  }

  roleEnded(hasServed: boolean): void {
    if (hasServed) this.#rounds.clear();
    for (const [sid, ms] of this.#leftMs) {
      if (hasServed || !this.has(sid)) this.#leftMs.delete(sid);
      else this.#leftMs.set(sid, ms - this.#electionMs);
    }
    this.#electionMs = 0;
  }
}
