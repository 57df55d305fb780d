/**
 * A session that creates one node after the other, whatever happens to its servers, and records the
 * zxid with which each was acknowledged. Acknowledged writes may be lost here, while `UnderLoad`
 * would report such a loss as a problem.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { EnsembleClient } from "../../../src/client/index.ts";
import { connect } from "../../support/strict-client.ts";
import { clusterTransport } from "./cluster-transport.ts";

const PAUSE_MS = 5;

/** A session that creates nodes until it is stopped. */
export class Journal {
  /** The zxid of each acknowledged node, by path. */
  readonly acknowledged = new Map<string, bigint>();
  readonly #client: EnsembleClient;
  readonly #run: Promise<void>;
  #isStopping = false;

  private constructor(client: EnsembleClient, root: string) {
    this.#client = client;
    this.#run = this.#write(root);
  }

  /** Creates `root` and begins to create nodes below it. */
  static async start(connectString: string, root: string): Promise<Journal> {
    const client = await connect(connectString, { transport: clusterTransport });
    await client.create(root);
    return new Journal(client, root);
  }

  /** Stops creating nodes, and closes the session. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#run;
    await this.#client.close();
  }

  async #write(root: string): Promise<void> {
    for (let count = 0; !this.#isStopping; count += 1) {
      try {
        const { path, stat } = await this.#client.createWithStat(`${root}/${count}`);
        this.acknowledged.set(path, stat.czxid);
      } catch {
        // The node may exist or not, because no acknowledgement came.
      }
      await sleep(PAUSE_MS);
    }
  }
}
