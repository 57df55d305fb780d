/**
 * Resolves the host names of servers. It asks the DNS each time, because a pod that comes back has
 * another address. If the DNS fails or is slow, it uses the last known addresses. Java caches names
 * for 30 s, so its servers lose their quorum when the DNS is down for longer.
 */
import { lookup as systemLookup, type LookupAddress } from "node:dns";
import type { LookupFunction } from "node:net";
import { errnoOf, toError } from "../base/index.ts";

/** Longest wait for the DNS when a name has a known address, in ms. */
const DNS_TIMEOUT_MS = 500;
/**
 * Most names that are remembered, more than an ensemble has. The name resolved longest ago goes
 * first.
 */
const NAMES_MAX = 256;

export interface AddressRules {
  /** Returns a name's addresses in the order in which to try them. */
  readonly order: (found: readonly LookupAddress[]) => LookupAddress[];
  /** Whether a name that no longer exists keeps its addresses, which another host may have now. */
  readonly keepsMissing: boolean;
}

/** Members recognise each other. IPv4 addresses come first, as in Java. */
const BETWEEN_MEMBERS: AddressRules = {
  order: (found) => found.toSorted((left, right) => left.family - right.family),
  keepsMissing: true,
};

export class KnownAddresses {
  readonly #rules: AddressRules;
  readonly #resolve: LookupFunction;
  readonly #known = new Map<string, readonly LookupAddress[]>();
  readonly #pending = new Map<string, Promise<readonly LookupAddress[]>>();

  /** @param ask - resolves a name to all its addresses, as the system does. */
  constructor(ask: LookupFunction = systemLookup, rules = BETWEEN_MEMBERS) {
    this.#rules = rules;
    this.#resolve = ask;
  }

  /** The lookup function for `createConnection`. */
  readonly lookup: LookupFunction = (name, { all }, callback) => {
    this.#find(name).then(
      (found) => {
        const addresses = this.#rules.order(found);
        const [first] = addresses;
        if (all === true) callback(null, addresses);
        else callback(null, first?.address ?? "", first?.family);
      },
      (error: unknown) => {
        callback(toError(error), "");
      },
    );
  };

  async #find(name: string): Promise<readonly LookupAddress[]> {
    const answer = this.#resolveOnce(name);
    const known = this.#known.get(name);
    if (known === undefined) return answer;
    const { promise: late, resolve } = Promise.withResolvers<typeof known>();
    const timer = setTimeout(resolve, DNS_TIMEOUT_MS, known);
    try {
      return await Promise.race([answer, late]);
    } catch (error) {
      if (!this.#known.has(name)) throw error;
      return known;
    } finally {
      clearTimeout(timer);
    }
  }

  /** Sends one query at a time for each name, because an unreachable DNS takes long to fail. */
  #resolveOnce(name: string): Promise<readonly LookupAddress[]> {
    const before = this.#pending.get(name);
    if (before !== undefined) return before;
    const answer = this.#resolveAndCache(name).finally(() => this.#pending.delete(name));
    this.#pending.set(name, answer);
    return answer;
  }

  async #resolveAndCache(name: string): Promise<readonly LookupAddress[]> {
    const addresses = await new Promise<readonly LookupAddress[]>((resolve, reject) => {
      this.#resolve(name, { all: true }, (error, found, family = 4) => {
        if (errnoOf(error) === "ENOTFOUND" && !this.#rules.keepsMissing) this.#known.delete(name);
        if (error !== null) reject(error);
        else resolve(typeof found === "string" ? [{ address: found, family }] : found);
      });
    });
    this.#known.delete(name);
    this.#known.set(name, addresses);
    const [oldest] = this.#known.keys();
    if (oldest !== undefined && this.#known.size > NAMES_MAX) this.#known.delete(oldest);
    return addresses;
  }
}
