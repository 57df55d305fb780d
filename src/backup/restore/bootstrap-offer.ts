/**
 * Offers the first data of a new ensemble. A reading of the store is valid only for the ends of the
 * archives that it saw, and a member may start months later. So each member that asks makes it
 * compare those ends with the store, and read again if they differ.
 */
import type { Clock } from "../../base/index.ts";
import type { Offer, OfferSource, OfferedData } from "./offer-restored.ts";

/** The page for the operator. `isConfirmed` says that a member has asked for this reading. */
export type BootstrapState = (Offer | { readonly isEmpty: true }) & {
  readonly isConfirmed?: boolean;
};

export type Reading = OfferedData | "empty";

/**
 * How long a confirmed reading is served without another look. A source that still writes is always
 * ahead, so this must outlast a member's restart, which a kubelet delays by up to five minutes.
 */
const DATA_VALID_MS = 360_000;
/** The same for an empty store. It only has to outlast the pause between a member's requests. */
const EMPTY_VALID_MS = 3000;
/** Members wait until the operator has recorded their data, or has looked this often in vain. */
const LOOKS_MAX = 15;

export class BootstrapOffer implements OfferSource {
  readonly #refresh: (last: Reading) => Promise<Reading>;
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #failure = Promise.withResolvers<never>();
  #reading: Reading;
  #confirmedMs: number | null = null;
  #isRefreshing = false;
  #recorded = "";
  #looks = 0;

  /** @param refresh returns `last` itself if the store has not changed. */
  constructor(
    first: Reading,
    refresh: (last: Reading) => Promise<Reading>,
    clock: Pick<Clock, "monotonicMs">,
  ) {
    this.#reading = first;
    this.#refresh = refresh;
    this.#clock = clock;
  }

  /** Rejects when the store cannot be read again. Nothing is served from then on. */
  get failure(): Promise<never> {
    return this.#failure.promise;
  }

  take(): Reading | null {
    if (this.#isRefreshing) return null;
    const reading = this.#reading;
    const ageMs = this.#clock.monotonicMs() - (this.#confirmedMs ?? -Infinity);
    if (ageMs < (reading === "empty" ? EMPTY_VALID_MS : DATA_VALID_MS)) {
      const isRecorded = reading === "empty" || reading.offer.checksum === this.#recorded;
      return isRecorded || this.#looks >= LOOKS_MAX ? reading : null;
    }
    this.#isRefreshing = true;
    this.#refresh(reading).then((next) => {
      this.#reading = next;
      this.#confirmedMs = this.#clock.monotonicMs();
      this.#looks = 0;
      this.#isRefreshing = false;
    }, this.#failure.reject);
    return null;
  }

  observe(recorded: string): BootstrapState {
    this.#recorded = recorded;
    this.#looks += 1;
    const reading = this.#reading;
    const isConfirmed = this.#confirmedMs !== null;
    return { ...(reading === "empty" ? { isEmpty: true } : reading.offer), isConfirmed };
  }
}
