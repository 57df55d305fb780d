/**
 * A running member's part in a restore (decision 0018). It gets the data onto its volume
 * while its server serves, and removes it when the order is withdrawn. It notices when the ensemble
 * has switched to another identity, so that the member can start again.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { StagedRestore } from "../../admin/index.ts";
import { messageOf, type Logger } from "../../base/index.ts";
import type { Folder } from "../../storage/index.ts";
import { isFormer, parseRecoveryOrder, parseStagingOrder } from "../desired/member-orders.ts";
import type { StagingOrder } from "../desired/member-orders.ts";
import { watchText } from "../local/file-watch.ts";
import {
  TEXT_BYTES_MAX,
  openMounted,
  readRestoreTls,
  readSettings,
  type MountedSettings,
} from "./mounted.ts";
import { removeStaged, stage } from "./staged-data.ts";

/** Milliseconds between two checks for orders. Clients may wait for a switch meanwhile. */
const POLL_MS = 500;
/** Milliseconds between two attempts to get the data. */
const RETRY_MS = 2000;
/** Milliseconds between two checks that the member is still ready for the switch. */
const RECHECK_MS = 10_000;

export interface FollowerOptions {
  readonly configFolder: string;
  /** The identity with which the server runs. */
  readonly ensembleUid: string | null;
  /** Observers get their data from the leader, after the switch. */
  readonly isObserver: boolean;
  /** Rejects if the server could not start again and join the others, as without a KDC. */
  readonly checkRestart: () => Promise<void>;
  readonly logger: Logger;
}

export class RestoreFollower {
  readonly #options: FollowerOptions;
  readonly #mounted: Folder;
  readonly #switch = Promise.withResolvers<undefined>();
  #server: { dataBytesMax(): number; stop(): Promise<void> } | undefined;
  #state: StagedRestore | null = null;
  /** The order that is being followed; undefined before the first look. */
  #order: StagingOrder | null | undefined;
  #isClosed = false;
  #stop = new AbortController();
  #work = Promise.resolve();
  #polls = Promise.resolve();

  constructor(options: FollowerOptions) {
    this.#options = options;
    this.#mounted = openMounted(options.configFolder);
  }

  /** Null while nothing is to be restored. */
  get state(): StagedRestore | null {
    return this.#state;
  }

  /** Resolves when the server runs with an identity that the ensemble has given up. */
  get whenSwitched(): Promise<void> {
    return this.#switch.promise;
  }

  start(server: { dataBytesMax(): number; stop(): Promise<void> }): { close(): void } {
    this.#server = server;
    let retry: NodeJS.Timeout | undefined;
    const poll = (): void => {
      if (this.#isClosed) return;
      this.#polls = this.#polls
        .then(() => this.#poll())
        .catch((error: unknown) => {
          this.#warn(error);
          // The files may never change again.
          clearTimeout(retry);
          retry = setTimeout(poll, RETRY_MS).unref();
        });
    };
    const watches = ["zoo.cfg", "staging", "recovery"].map((name) =>
      watchText(this.#mounted.fileOf(name), "", poll, POLL_MS),
    );
    return {
      close: () => {
        for (const watch of watches) watch.close();
        this.#isClosed = true;
        this.#stop.abort();
      },
    };
  }

  async #poll(): Promise<void> {
    // The switch withdraws the order too. So the order is read before the settings.
    const text = await this.#mounted.readText("staging", TEXT_BYTES_MAX);
    const settings = await readSettings(this.#mounted);
    if (settings.ensembleId !== this.#options.ensembleUid) {
      if (await this.#isSuperseded()) this.#switch.resolve(undefined);
      return;
    }
    const order = text === null || this.#options.isObserver ? null : parseStagingOrder(text);
    if (this.#order !== undefined && this.#order?.ensembleUid === order?.ensembleUid) return;
    this.#order = order;
    this.#stop.abort();
    await this.#work;
    if (this.#isClosed) return;
    this.#stop = new AbortController();
    this.#state = order && { ensemble_id: order.ensembleUid, is_whole: false, problem: null };
    this.#work = this.#follow(order, settings, this.#stop.signal);
  }

  /** A survivor begins only after all pods have ended, so running members take no part in that. */
  async #isSuperseded(): Promise<boolean> {
    const order = parseRecoveryOrder(
      (await this.#mounted.readText("recovery", TEXT_BYTES_MAX)) ?? "",
    );
    return order?.survivor === null && isFormer(order, this.#options.ensembleUid ?? "");
  }

  async #follow(
    order: StagingOrder | null,
    settings: MountedSettings,
    signal: AbortSignal,
  ): Promise<void> {
    const { logger, checkRestart } = this.#options;
    while (!signal.aborted) {
      try {
        await removeStaged(settings.dataDir, order?.ensembleUid ?? null);
        if (order === null) return;
        const { ensembleUid } = order;
        await checkRestart();
        const dataBytesMax = this.#server?.dataBytesMax() ?? Infinity;
        const tls = await readRestoreTls(this.#mounted);
        await stage(settings, { ...order, tls, dataBytesMax, signal });
        if (this.#state?.is_whole !== true) {
          // The data may have taken long to arrive.
          await checkRestart();
          logger.info("Restored data is staged on the volume", { ensembleUid });
        }
        this.#state = { ensemble_id: ensembleUid, is_whole: true, problem: null };
        await sleep(RECHECK_MS, null, { signal }).catch(() => null);
      } catch (error) {
        const problem = messageOf(error);
        if (order === null || this.#state?.problem === null) this.#warn(error);
        this.#state = order && { ensemble_id: order.ensembleUid, is_whole: false, problem };
        await sleep(order === null ? RECHECK_MS : RETRY_MS, null, { signal }).catch(() => null);
      }
    }
  }

  #warn(error: unknown): void {
    const reason = messageOf(error);
    this.#options.logger.warn("Failed to prepare the restore", { reason });
  }
}
