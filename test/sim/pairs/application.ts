/** The clients of one program, and what they have lost. It runs in real or in virtual time. */
import { ZkError, connect, digestAcl } from "../../../src/client/index.ts";
import type { ClientOptions, EnsembleClient } from "../../../src/client/index.ts";
import { nodeTransport, tlsTransport } from "../../../src/client/transport/transport-node.ts";
import { RoundTripCounter } from "./round-trips.ts";

export interface Counts {
  readonly sessions: number;
  readonly connections: number;
  readonly requests: number;
  /** Of the client that needed the most. */
  readonly roundTrips: number;
}

const ATTEMPTS_MAX = 10;

export const sleep = (ms: number): Promise<void> => new Promise((done) => setTimeout(done, ms));

export function times<T>(count: number, run: (index: number) => Promise<T>): Promise<T[]> {
  return Promise.all(Array.from({ length: count }, (_, index) => run(index)));
}

export class Application {
  readonly clients: EnsembleClient[] = [];
  readonly lost = { sessions: 0, connections: 0, requests: 0 };
  readonly #counters: RoundTripCounter[] = [];
  readonly #servers: string;
  readonly #options: ClientOptions;

  constructor(servers: string, options: ClientOptions) {
    this.#servers = servers;
    this.#options = options;
  }

  get counts(): Counts {
    return { ...this.lost, roundTrips: Math.max(...this.#counters.map(({ count }) => count)) };
  }

  async connect(): Promise<EnsembleClient> {
    const { tls, ...options } = this.#options;
    const transport = new RoundTripCounter(tls === undefined ? nodeTransport : tlsTransport(tls));
    const client = await connect(this.#servers, {
      auth: [{ scheme: "digest", auth: "app:password" }],
      // With this number, the client tries the servers in the given order.
      random: { next: () => 0.99 },
      transport,
      ...options,
    });
    client.onState((state) => {
      if (state === "disconnected") this.lost.connections += 1;
      if (state === "expired") this.lost.sessions += 1;
    });
    this.clients.push(client);
    this.#counters.push(transport);
    return client;
  }

  /** Repeats a request until it succeeds, so that a run with losses does no less work. */
  async retry<T>(request: () => Promise<T>): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await request();
      } catch (error) {
        if (!(error instanceof ZkError) || attempt === ATTEMPTS_MAX) throw error;
        this.lost.requests += 1;
      }
    }
  }

  /** Creates a tenant's root znode, with an ACL to inherit and a hard quota of 200 znodes. */
  async createRoot(path: string): Promise<void> {
    await using client = await this.connect();
    const quota = `/zookeeper/quota${path}`;
    await client.addAuth("digest", "super:test");
    // With tenancy, the leader may have been faster.
    await client.createOrSet(path, "", { acl: [digestAcl("app", "password")] });
    await client.create(quota);
    await client.create(`${quota}/zookeeper_limits`, "count=-1,bytes=-1=;countHardLimit=200");
    await client.create(`${quota}/zookeeper_stats`, "count=0,bytes=0");
  }
}
