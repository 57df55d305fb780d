/** Usage counters and limits of one identity on this server, summed over its connections. */
import type { Clock } from "../../base/index.ts";
import type { Holder } from "./find-holder.ts";
import { Pacer } from "./pacer.ts";
import { Share } from "./share.ts";

/** Usage of one account, or of all accounts of a rule. The first four fields are gauges. */
export class Usage {
  connections = 0;
  watches = 0;
  watchPathBytes = 0;
  readers = 0;
  requests = 0;
  bytesIn = 0;
  bytesOut = 0;
  delayedRequests = 0;
  refusedWatches = 0;
  refusedSessions = 0;
}

export class Account {
  readonly usage = new Usage();
  readonly share = new Share();
  holder: Holder;
  /** Null without a limit on a rate. */
  pacer: Pacer | null;
  /** Connections that are charged to it, including those that are still logging in. */
  meterCount = 0;
  readonly #clock: Clock;
  #ofRule: Usage;

  /** @param ofRule - the sums of the holder's rule, to which this account adds. */
  constructor(holder: Holder, ofRule: Usage, clock: Clock) {
    this.holder = holder;
    this.#ofRule = ofRule;
    this.#clock = clock;
    this.pacer = this.#createPacer();
  }

  /** The display name of the identity, without the password hash. */
  get name(): string {
    const { scheme, id } = this.holder.id;
    if (scheme === "super") return scheme;
    return `${scheme}:${scheme === "digest" ? id.replace(/:.*/su, "") : id}`;
  }

  /** Applies reloaded settings. No connection may be charged to the account meanwhile. */
  reassign(holder: Holder, ofRule: Usage): void {
    this.holder = holder;
    this.#ofRule = ofRule;
    this.pacer = this.#createPacer();
  }

  /** Change readers have the same limit as watches, but are counted separately. */
  hasRoomFor(what: "connections" | "watches" | "readers"): boolean {
    const limit = this.holder.limits[what === "readers" ? "watches" : what];
    return limit === 0 || this.usage[what] < limit;
  }

  add(counter: keyof Usage, count: number): void {
    this.usage[counter] += count;
    this.#ofRule[counter] += count;
  }

  // These run for each request or watch, so they avoid the computed keys of `add`.

  watched(change: number, pathBytes: number): void {
    this.usage.watches += change;
    this.usage.watchPathBytes += pathBytes;
    this.#ofRule.watches += change;
    this.#ofRule.watchPathBytes += pathBytes;
  }

  received(bytes: number): void {
    this.usage.requests += 1;
    this.usage.bytesIn += bytes;
    this.#ofRule.requests += 1;
    this.#ofRule.bytesIn += bytes;
  }

  sent(bytes: number): void {
    this.usage.bytesOut += bytes;
    this.#ofRule.bytesOut += bytes;
  }

  #createPacer(): Pacer | null {
    const { limits } = this.holder;
    const hasRate = limits.requestsPerSecond > 0 || limits.bytesPerSecond > 0;
    return hasRate ? new Pacer(limits, this.#clock) : null;
  }
}
