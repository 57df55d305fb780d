/**
 * The members of the ensemble as this server knows them, for all parts of the server that dial
 * them, listen for them or show them. The core decides which configuration is in force.
 */
import type { QuorumConfig, ServerSpec } from "../../wire/index.ts";
import type { Endpoint } from "../net/endpoint.ts";

type PortName = "quorumPort" | "electionPort";

export class EnsembleView {
  /** The quorum endpoints of the members, by id; updated with the configuration. */
  readonly quorumEndpoints: ReadonlyMap<bigint, Endpoint>;
  /** The election endpoints of the members, by id; updated with the configuration. */
  readonly electionEndpoints: ReadonlyMap<bigint, Endpoint>;
  readonly #endpoints: Record<PortName, Map<bigint, Endpoint>> = {
    quorumPort: new Map(),
    electionPort: new Map(),
  };
  readonly #sid: bigint;
  readonly #listeners: (() => void)[] = [];
  #active: QuorumConfig;
  #lastSeen: QuorumConfig | undefined;
  /** A proposal that only other servers have in their logs. */
  #heard: QuorumConfig | undefined;
  #expected: readonly ServerSpec[] = [];
  #own: ServerSpec | undefined;
  /** The own line in the files, or under which it has served. Others may be a predecessor's. */
  #confirmed: ServerSpec | undefined;

  /** @param stated this server's line in its own files; used while the server is not a member. */
  constructor(sid: bigint, active: QuorumConfig, stated: ServerSpec | undefined) {
    this.quorumEndpoints = this.#endpoints.quorumPort;
    this.electionEndpoints = this.#endpoints.electionPort;
    this.#sid = sid;
    this.#active = active;
    this.#confirmed = stated ?? active.servers.get(sid);
    this.update(active, undefined);
  }

  /** The configuration in force; without members on a standalone server. */
  get active(): QuorumConfig {
    return this.#active;
  }

  /** A newer configuration that is proposed. */
  get lastSeen(): QuorumConfig | undefined {
    return this.#lastSeen;
  }

  /** The lines of the configuration in force, of proposed ones, and of expected non-members. */
  get lines(): ServerSpec[] {
    const configs = [this.#active, this.#lastSeen, this.#heard];
    const named = configs.flatMap((config) => [...(config?.servers.values() ?? [])]);
    const others = this.#expected.filter(({ sid }) => named.every((line) => line.sid !== sid));
    return [...named, ...others];
  }

  /**
   * This server's line in the configuration in force. If it is no member, its last own line, so
   * that it can be reached. Undefined on a standalone server.
   */
  get own(): ServerSpec | undefined {
    return this.#own;
  }

  /** Whether `own` comes only from a vote or a log, and so may be another machine's. */
  get isOwnHearsay(): boolean {
    return addressesOf(this.#own) !== addressesOf(this.#confirmed);
  }

  /** Call while this server serves. A server that has caught up is the member with its id. */
  confirmOwn(): void {
    const wasHearsay = this.isOwnHearsay;
    this.#confirmed = this.#own;
    if (wasHearsay) for (const listener of this.#listeners) listener();
  }

  /**
   * Applies the configurations from the core. Proposed members get endpoints like those in force.
   */
  update(active: QuorumConfig, lastSeen: QuorumConfig | undefined, heard?: QuorumConfig): void {
    this.#active = active;
    this.#lastSeen = lastSeen;
    this.#heard = heard;
    this.#own = active.servers.get(this.#sid) ?? this.#confirmed;
    const proposed = [...(heard?.servers ?? []), ...(lastSeen?.servers ?? [])];
    const members = new Map([...proposed, ...active.servers]);
    if (this.#own !== undefined) members.set(this.#sid, this.#own);
    for (const port of ["quorumPort", "electionPort"] as const) {
      const endpoints = this.#endpoints[port];
      endpoints.clear();
      for (const { sid, addresses } of members.values()) {
        const [address] = addresses;
        if (address === undefined) continue;
        endpoints.set(sid, { host: address.host, port: address[port] });
      }
    }
    for (const listener of this.#listeners) listener();
  }

  /** Sets the servers that may connect like members, although they may be none. */
  expect(lines: readonly ServerSpec[]): void {
    this.#expected = lines.filter(({ sid }) => sid !== this.#sid);
    for (const listener of this.#listeners) listener();
  }

  /** Calls `listener` after each change. */
  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }
}

function addressesOf(line: ServerSpec | undefined): string {
  return JSON.stringify([line?.addresses, line?.clientAddress, line?.secureClientAddress]);
}
