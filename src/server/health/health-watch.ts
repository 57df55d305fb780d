/** Keeps a history of a server's metrics in memory, and evaluates the alerts on it. */
import type { Clock } from "../../base/index.ts";
import { evaluateHealth, type ActiveAlert, type Vitals } from "../../health/index.ts";

export interface VitalsSource {
  /** Samples transient conditions. Called once a second, so it must be cheap. */
  note(): void;
  /** Measures the disks, the memory and the quotas again, for the next readings. */
  measure(): Promise<void>;
  read(): Vitals;
}

const MINUTE_MS = 60_000;
const HOUR = { stepMs: MINUTE_MS / 2, length: 122 };
const DAY = { stepMs: 10 * MINUTE_MS, length: 146 };

/** A warning is sustained once seen for this long, and clears when absent for as long. */
const WARNING_MS = 5 * MINUTE_MS;
/** A fault is sustained immediately, and clears when absent for this long. */
const FAULT_MS = MINUTE_MS;

/** Unauthenticated callers may poll often, so cache a reading for a multiple of its cost. */
const CACHE_FACTOR = 20;
const CACHE_MS_MAX = 2000;

type SustainedAlert = Omit<ActiveAlert, "message">;

export class HealthWatch {
  readonly #source: VitalsSource;
  readonly #clock: Clock;
  readonly #history = { hour: [] as Vitals[], day: [] as Vitals[] };
  readonly #seen = new Map<string, SustainedAlert & { firstMs: number; lastMs: number }>();
  readonly #dueMs: { hour: number; day: number };
  #reading: { readonly vitals: Vitals; readonly untilMs: number } | undefined;

  constructor(source: VitalsSource, clock: Clock) {
    this.#source = source;
    this.#clock = clock;
    const nowMs = clock.monotonicMs();
    this.#dueMs = { hour: nowMs + HOUR.stepMs, day: nowMs + DAY.stepMs };
  }

  /** Call this once a second. */
  async tick(): Promise<void> {
    this.#source.note();
    const isHourDue = this.#isDue("hour", HOUR.stepMs);
    const isDayDue = this.#isDue("day", DAY.stepMs);
    if (!isHourDue && !isDayDue) return;
    await this.measure();
    if (isHourDue) {
      this.#record("hour", HOUR.length);
      this.activeAlerts();
    }
    if (isDayDue) this.#record("day", DAY.length);
  }

  measure(): Promise<void> {
    return this.#source.measure();
  }

  /** Returns the conditions that hold now. */
  activeAlerts(nameOf?: (path: string) => string): ActiveAlert[] {
    const activeAlerts = evaluateHealth(this.#read(), this.#history, nameOf);
    const nowMs = this.#clock.monotonicMs();
    for (const [key, { isFault, lastMs }] of this.#seen) {
      if (nowMs - lastMs >= (isFault ? FAULT_MS : WARNING_MS)) this.#seen.delete(key);
    }
    for (const { alert, isFault } of activeAlerts) {
      const key = `${alert} ${isFault}`;
      const firstMs = this.#seen.get(key)?.firstMs ?? nowMs;
      this.#seen.set(key, { alert, isFault, firstMs, lastMs: nowMs });
    }
    return activeAlerts;
  }

  /** Returns the sustained alerts, which do not flap while a metric hovers at its threshold. */
  sustained(): SustainedAlert[] {
    this.activeAlerts();
    return [...this.#seen.values()]
      .filter(({ isFault, firstMs, lastMs }) => isFault || lastMs - firstMs >= WARNING_MS)
      .map(({ alert, isFault }) => ({ alert, isFault }));
  }

  #isDue(list: "hour" | "day", stepMs: number): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs < this.#dueMs[list]) return false;
    this.#dueMs[list] = nowMs + stepMs;
    return true;
  }

  #record(list: "hour" | "day", length: number): void {
    if (this.#history[list].push(this.#read()) > length) this.#history[list].shift();
  }

  #read(): Vitals {
    const startMs = this.#clock.monotonicMs();
    if (this.#reading !== undefined && startMs < this.#reading.untilMs) return this.#reading.vitals;
    const vitals = this.#source.read();
    const cacheMs = Math.min(CACHE_MS_MAX, (this.#clock.monotonicMs() - startMs) * CACHE_FACTOR);
    this.#reading = { vitals, untilMs: startMs + cacheMs };
    return vitals;
  }
}
