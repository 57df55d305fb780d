/**
 * Limits how fast sessions may be opened (ZooKeeper 3.9 `BlueThrottle`). A bucket of tokens refills
 * with time. If configured, connections are also dropped at random, with a chance that grows while
 * the bucket is empty (the BLUE algorithm of queue management).
 */
import type { Random } from "../../base/index.ts";
import type { ConnectionThrottleSettings, SessionWeights } from "../../config/index.ts";

/** Source of the settings, which may change at any time. */
export interface ConnectionThrottleSource {
  readonly connectionThrottle: ConnectionThrottleSettings;
}

export class ConnectionThrottle {
  readonly #source: ConnectionThrottleSource;
  readonly #random: Random;
  #tokens: number;
  #filledAtMs: number;
  #frozenAtMs: number;
  #dropChance = 0;

  /** @param nowMs monotonic time, as in `admits`. */
  constructor(source: ConnectionThrottleSource, random: Random, nowMs: number) {
    this.#source = source;
    this.#random = random;
    this.#tokens = this.#tokensMax();
    this.#filledAtMs = nowMs;
    this.#frozenAtMs = nowMs;
  }

  /** The chance that a connection is dropped regardless of the bucket, 0 to 1. */
  get dropChance(): number {
    return this.#dropChance;
  }

  /** Tokens missing in the bucket. */
  get deficit(): number {
    return this.#tokensMax() - this.#tokens;
  }

  /** Returns whether a session of this kind may be opened now, and takes its tokens if so. */
  admits(kind: keyof SessionWeights, nowMs: number): boolean {
    const { tokens, weights, freezeTimeMs } = this.#settings();
    if (tokens === 0) return true;
    this.#refill(nowMs);
    if (freezeTimeMs >= 0 && this.#isDropped(nowMs)) return false;
    const needed = weights?.[kind] ?? 1;
    if (this.#tokens < needed) return false;
    this.#tokens -= needed;
    return true;
  }

  #settings(): ConnectionThrottleSettings {
    return this.#source.connectionThrottle;
  }

  /**
   * Factor for the size of the bucket. The settings count global sessions, so the bucket grows with
   * the weight of a global session.
   */
  #scale(): number {
    return this.#settings().weights?.global ?? 1;
  }

  #tokensMax(): number {
    return this.#settings().tokens * this.#scale();
  }

  #refill(nowMs: number): void {
    const { fillTimeMs, fillCount } = this.#settings();
    const elapsedMs = nowMs - this.#filledAtMs;
    if (elapsedMs <= fillTimeMs) return;
    const refill = Math.floor((elapsedMs * fillCount * this.#scale()) / fillTimeMs);
    this.#tokens = Math.min(this.#tokens + refill, this.#tokensMax());
    this.#filledAtMs = nowMs;
  }

  #isDropped(nowMs: number): boolean {
    const { freezeTimeMs, dropIncrease, dropDecrease, decreaseRatio } = this.#settings();
    if (nowMs - this.#frozenAtMs > freezeTimeMs) {
      if (this.#tokens === 0) {
        this.#dropChance = Math.min(this.#dropChance + dropIncrease, 1);
      } else if (this.deficit <= Math.round(this.#tokensMax() * decreaseRatio)) {
        this.#dropChance = Math.max(this.#dropChance - dropDecrease, 0);
      }
      this.#frozenAtMs = nowMs;
    }
    return this.#random.next() < this.#dropChance;
  }
}
