/**
 * Pulls the changes of a subtree from whichever server has the session. What that server no longer
 * has comes from another one, over an extra session: moving the client's own would put it at risk.
 */
import { pause, systemTimers } from "../../system/index.ts";
import { CHANGES_OP, CHANGES_PROBE, OpCode, wakePathOf } from "../../wire/index.ts";
import { readChangesReply, writeChangesRequest } from "../../wire/index.ts";
import type { ChangeBatch, ChangesRequest, JuteReader } from "../../wire/index.ts";
import type { Caller } from "../caller.ts";
import type { RequestOptions } from "../client-options.ts";
import { retryTransient } from "../retry.ts";
import { readNothing } from "../replies.ts";
import { ZkError, hasCode } from "../zk-error.ts";

export const FOLLOW = "follow the changes of";
/** A server forgets a reader that has not asked for a minute. */
const SLEEP_MS_MAX = 20_000;
/** The timeout of an extra session, and how long its failed requests are retried. */
const FALLBACK_MS = 4000;

let lastId = 0;

export class ChangeSource {
  readonly #caller: Caller;
  readonly #path: string;
  readonly #options: RequestOptions;
  readonly #wantsOwners: boolean;
  readonly #id = (lastId = (lastId + 1) | 0);
  /** The session to pull from: the client's, or an extra one. */
  #via: { readonly caller: Caller; readonly release: () => void };
  /** The changes that the client's server has last refused, and the servers left to try. */
  #gap: { readonly after: bigint; readonly upTo: bigint; readonly servers: string[] } | undefined;
  #after: bigint;
  #history: string | null;
  /** True if the current server is known to support the changes request. */
  #isProbed = false;
  /** Aborts when there may be more than the last batch had. */
  #wakeUp = new AbortController();

  constructor(caller: Caller, path: string, from: Start, options: RequestOptions) {
    this.#caller = caller;
    this.#path = path;
    this.#after = from.after;
    this.#history = from.history;
    this.#wantsOwners = from.wantsOwners === true;
    this.#options = options;
    this.#via = this.#attach(undefined);
    options.signal?.addEventListener("abort", this.#wake);
  }

  /** Returns the next batch, which may be empty. Its paths are the client's. */
  async pull(): Promise<ChangeBatch> {
    const batch = await this.#fetchWithFallback();
    this.#after = batch.position;
    this.#history = batch.history ?? this.#history;
    const { chroot } = this.#caller;
    const txns = batch.txns.map((txn) => ({
      ...txn,
      changes: txn.changes.map((change) => ({ ...change, path: chroot.toClient(change.path) })),
    }));
    return { ...batch, history: this.#history, txns };
  }

  /** Resolves when there may be more than `batch` had, or after `maxMs`. */
  async sleepAfter({ isDrained }: ChangeBatch, maxMs = Infinity): Promise<void> {
    if (isDrained) await pause(systemTimers, Math.min(maxMs, SLEEP_MS_MAX), this.#wakeUp.signal);
  }

  /** Retries a read through outages of any length. */
  withRetry<T>(read: () => Promise<T>): Promise<T> {
    return retryTransient(this.#caller.session, { ...this.#options, forMs: Infinity }, read);
  }

  close(): void {
    this.#options.signal?.removeEventListener("abort", this.#wake);
    this.#via.release();
  }

  async #fetchWithFallback(): Promise<ChangeBatch> {
    const { session } = this.#caller;
    for (;;) {
      const { caller } = this.#via;
      const gap = caller === this.#caller ? undefined : this.#gap;
      try {
        const limits = { ...this.#options, forMs: gap === undefined ? Infinity : FALLBACK_MS };
        const batch = await retryTransient(caller.session, limits, () => this.#fetch(caller));
        if (gap === undefined) return batch;
        // The client's own reads must never be behind a change that it has seen.
        await this.withRetry(() => this.#probe(this.#caller));
        if (batch.position >= gap.upTo) this.#switchTo(undefined);
        return batch;
      } catch (error) {
        this.#options.signal?.throwIfAborted();
        if (gap === undefined) {
          // A second `tooOld` at the same zxid means that all other servers have been tried.
          if (!hasCode(error, "tooOld") || this.#gap?.after === this.#after) throw error;
          this.#gap = {
            after: this.#after,
            upTo: session.lastZxidSeen,
            servers: caller.otherServers,
          };
        }
        this.#switchTo(session.hasEnded ? undefined : this.#gap?.servers.shift());
      }
    }
  }

  /** @param server undefined for the client's own session. */
  #switchTo(server: string | undefined): void {
    this.#via.release();
    this.#via = this.#attach(server);
    this.#reconnected();
  }

  #attach(server: string | undefined): ReturnType<Caller["borrow"]> {
    const extra = server === undefined ? undefined : this.#caller.borrow(server, FALLBACK_MS);
    const caller = extra?.caller ?? this.#caller;
    const stopListening = caller.events.onState(this.#reconnected);
    const release = (): void => {
      stopListening();
      this.#endReader(caller);
      extra?.release();
    };
    return { caller, release };
  }

  #endReader(caller: Caller): void {
    caller.sweeper.removeWatcher(wakePathOf(this.#id), this.#wake);
    if (!this.#isProbed) return;
    const request = { id: this.#id, path: null, after: 0n, history: null };
    const parts = { op: CHANGES_OP, action: FOLLOW, read: readNothing };
    caller.call(parts, {}, (writer) => writeChangesRequest(writer, request)).catch(() => undefined);
  }

  readonly #wake = (): void => this.#wakeUp.abort(null);

  readonly #reconnected = (): void => {
    this.#isProbed = false;
    this.#wake();
  };

  async #fetch(caller: Caller): Promise<ChangeBatch> {
    const path = this.#path;
    if (!this.#isProbed) await this.#probe(caller);
    this.#isProbed = true;
    if (this.#wakeUp.signal.aborted) this.#wakeUp = new AbortController();
    const watch = { kind: "data", path: wakePathOf(this.#id), watcher: this.#wake } as const;
    const parts = { op: CHANGES_OP, action: FOLLOW, path, watch, read: readChangesReply };
    const from = { after: this.#after, history: this.#history, wantsOwners: this.#wantsOwners };
    const reply = await caller.call(parts, this.#options, (writer) => {
      writeChangesRequest(writer, { id: this.#id, path: caller.chroot.toServer(path), ...from });
    });
    if ("code" in reply) throw ZkError.because(reply.code, FOLLOW, { path, reason: reply.reason });
    return reply;
  }

  /** The probe is a sync, so a lagging server catches up before it checks the position. */
  async #probe(caller: Caller): Promise<void> {
    const path = this.#path;
    const read = (reader: JuteReader): string | null => reader.readString();
    const parts = { op: OpCode.sync, action: FOLLOW, path, read };
    const answer = await caller.call(parts, this.#options, (writer) => {
      writer.writeString(CHANGES_PROBE.question);
    });
    if (answer === CHANGES_PROBE.answer) return;
    const server = caller.server ?? "the server";
    const reason = `${server} has no change feed: it runs ZooKeeper, or an unsupported release`;
    throw ZkError.because("unimplemented", FOLLOW, { path, reason });
  }
}

type Start = Pick<ChangesRequest, "after" | "history" | "wantsOwners">;
