/**
 * Picks events at random, so that about `SAMPLES_PER_SECOND` are looked at, whatever their rate.
 * Below that rate it picks all. Each event has the same chance, one in `weight`, so a client that
 * repeats a pattern cannot hide in the gaps. An event that is not picked costs one subtraction.
 */
import type { Random } from "../../base/index.ts";

const SAMPLES_PER_SECOND = 1000;
/** A sudden rise of the rate changes the weight after this many samples. */
const SAMPLES_MAX = 2 * SAMPLES_PER_SECOND;
/** The longest gap; it is still a small integer for the engine. */
const GAP_MAX = 2 ** 30 - 1;

export class Sampler {
  readonly #random: Random;
  /** Events until the next one that is picked. */
  #gap = GAP_MAX;
  #weight = 1;
  #samples = 0;
  #sinceMs = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  /** Notes an event. If it is picked, the caller must call `take` or `pause`. */
  isPicked(): boolean {
    return --this.#gap <= 0;
  }

  /** Returns the number of events that the picked one stands for. */
  take(nowMs: number): number {
    const weight = this.#weight;
    this.#samples += 1;
    if (this.#samples >= SAMPLES_MAX) this.adapt(nowMs);
    else this.#drawGap();
    return weight;
  }

  /** Chooses the weight for the rate since the last call. */
  adapt(nowMs: number): void {
    const perSecond = (this.#samples * this.#weight * 1000) / Math.max(1, nowMs - this.#sinceMs);
    this.#weight = Math.max(1, Math.ceil(perSecond / SAMPLES_PER_SECOND));
    this.#samples = 0;
    this.#sinceMs = nowMs;
    this.#drawGap();
  }

  /** Picks next to nothing until `adapt` is called. */
  pause(): void {
    this.#gap = GAP_MAX;
    this.#samples = 0;
  }

  /** The gaps between independent picks have a geometric distribution. */
  #drawGap(): void {
    const misses = Math.log1p(-this.#random.next()) / Math.log1p(-1 / this.#weight);
    this.#gap = Math.min(GAP_MAX, 1 + Math.floor(misses)) | 0;
  }
}
