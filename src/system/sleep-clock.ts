/**
 * Measures how long the machine was suspended. Linux stops the monotonic clock meanwhile, but not
 * the uptime. That is slow to read, so it is read only when the wall clock has jumped: waking up
 * advances both alike. A step of the wall clock alone counts for nothing.
 */
import os from "node:os";
import type { Clock } from "../base/index.ts";

/** Smaller differences between the clocks come from their resolutions. */
const JUMP_MS_MIN = 50;

/** By how much the other clocks are ahead of the monotonic one. */
export interface ClockOffsets {
  readonly wallMs: number;
  readonly uptimeMs: number;
}

export function readOffsets(clock: Clock): ClockOffsets {
  const nowMs = clock.monotonicMs();
  return { wallMs: clock.wallMs() - nowMs, uptimeMs: os.uptime() * 1000 - nowMs };
}

/** A monotonic clock that also counts the time for which the machine has slept since `origin`. */
export class SleepClock {
  readonly #clock: Clock;
  readonly #origin: ClockOffsets;
  #wallOffsetMs: number;
  #sleptMs = 0;

  constructor(clock: Clock, origin = readOffsets(clock)) {
    this.#clock = clock;
    this.#origin = origin;
    this.#wallOffsetMs = origin.wallMs;
  }

  nowMs(): number {
    const nowMs = this.#clock.monotonicMs();
    return nowMs + this.sleptMs(nowMs);
  }

  sleptMs(nowMs = this.#clock.monotonicMs()): number {
    if (Math.abs(this.#clock.wallMs() - nowMs - this.#wallOffsetMs) > JUMP_MS_MIN) {
      const { wallMs, uptimeMs } = readOffsets(this.#clock);
      this.#wallOffsetMs = wallMs;
      this.#sleptMs = Math.max(this.#sleptMs, uptimeMs - this.#origin.uptimeMs);
    }
    return this.#sleptMs;
  }
}
