/**
 * An item that a consumer works on. Two ephemeral nodes are created together: the claim, which has
 * the item's name and keeps other consumers away, and a ticket with a name of its own. The next
 * consumer's claim has the same name, so every change requires the ticket. Its version is 0 until
 * the item is done.
 *
 * Each claim also creates and deletes a child of the item, so that the item's `cversion` counts its
 * deliveries. Its data and version stay as they are, for Curator's and kazoo's consumers.
 *
 * Item names are reused if the parent node is recreated. A transaction cannot check a `czxid`, but
 * it can check that count: it creates a sequential child, and deletes the expected name. A new item
 * with the same name has a count of 0, since nobody can claim it while the old claim exists.
 */
import {
  MultiError,
  ZkError,
  checkOptions,
  deleteForSure,
  hasCode,
  is,
} from "../../client/index.ts";
import type {
  DataAndStat,
  EnsembleClient,
  RequestOptions,
  TransactionOp,
} from "../../client/index.ts";
import { joinPath, type Stat } from "../../wire/index.ts";
import { commitOnce } from "../commit-once.ts";
import { withContent, type Content } from "../content.ts";
import { Hold } from "../hold.ts";
import { asErrorOf } from "../error-context.ts";
import { watchLoop } from "../watch-loop.ts";
import { catchUp, childrenOf } from "../nodes.ts";
import {
  inAnySession,
  isRefusal,
  isRenewal,
  unlessAborted,
  requestOptions,
  pauseBeforeRetry,
} from "../retry.ts";
import { SEQUENCE_DIGITS, TICKET_PREFIX, postponementName } from "./queue-layouts.ts";
import { postponementsAmong, type QueueLayout } from "./queue-layouts.ts";

/** Where the nodes of a queue are. */
export interface QueueContext {
  readonly client: EnsembleClient;
  readonly layout: QueueLayout;
  readonly items: string;
  readonly claims: string;
  /** Called when a consumer has deleted an item, or found it missing. */
  readonly onDeleted: (name: string) => void;
}

/** Options of `QueueItem.done`. */
export interface DoneOptions extends RequestOptions {
  /** Operations committed atomically with the item's removal: exactly once per item. */
  readonly ops?: readonly TransactionOp[];
}

/** Options of `QueueItem.release`. */
export interface ReleaseOptions {
  /** The redelivery delay for this library's consumers. @default 0 */
  readonly delayMs?: number;
}

/** An item that is claimed. It returns to the queue unless `done` succeeds. */
export interface QueueItem extends Content, AsyncDisposable {
  /** The same for each delivery of this item, and different for all other items of the queue. */
  readonly id: string;
  readonly data: Buffer;
  /** A fencing token that increases with each delivery. */
  readonly token: bigint;
  /**
   * The number of deliveries by this library, starting at 1. It is 0 if this client may not create
   * and delete children of the item.
   */
  readonly deliveries: number;
  /** Aborts when the claim has ended or may have ended: another consumer may get the item. */
  readonly signal: AbortSignal;
  /**
   * Removes the item from the queue.
   *
   * @throws ZkError `noNode` when the claim was lost, or the item is deleted or done already;
   *     `sessionExpired` with `outcomeUnknown` when both a reply and the session were lost;
   *     MultiError when one of `ops` fails.
   */
  done(options?: DoneOptions): Promise<void>;
  /**
   * Requeues the item at its position, unless it is done. Idempotent; rejects only for an invalid
   * option.
   */
  release(options?: ReleaseOptions): Promise<void>;
}

/** An item with the hold of its claim. */
export interface Delivery {
  readonly item: QueueItem;
  readonly hold: Hold;
}

/** The node of an item, as it was read before its claim. */
export interface ItemNode {
  readonly name: string;
  readonly stat: Stat;
  /** Curator's `putMulti` stores any number of messages in a node. Each is an item here. */
  readonly messages: readonly Buffer[];
  /** The claims that the node's former messages have had. */
  readonly formerClaims: number;
}

/** The bytes of `formerClaims`. They follow the end mark of the messages, where Curator stops. */
const COUNT_BYTES = 4;
/** The child of an item that exists only within a transaction. */
const TALLY = "delivery";

/** @throws ZkError `marshallingError` when the node cannot be an item of this queue. */
export function decodeItem(
  { layout, items }: QueueContext,
  name: string,
  { data, stat }: DataAndStat,
): ItemNode {
  const bytes = data ?? Buffer.alloc(0);
  const messages = layout.decode(bytes);
  if (messages === null || stat.numChildren > 0) {
    const reason =
      messages === null ? "its data is not in the format of the queue's layout" : "it has children";
    throw ZkError.because("marshallingError", "take", { path: joinPath(items, name), reason });
  }
  const end = stat.version === 0 ? bytes.length : layout.encode(messages).length;
  const formerClaims = bytes.length === end + COUNT_BYTES ? bytes.readUInt32BE(end) : 0;
  return { name, stat, messages, formerClaims };
}

/**
 * Claims an item; returns null if it is unavailable.
 *
 * @param spent the names of nodes among the claims that the same transaction deletes.
 */
export async function claimItem(
  place: QueueContext,
  node: ItemNode,
  spent: readonly string[],
  signal: AbortSignal | undefined,
): Promise<Delivery | null> {
  const claim = new Claim(place, node);
  let delivery: Delivery | null = null;
  let mayExist = true;
  try {
    delivery = await claim.take(spent, signal);
  } catch (error) {
    mayExist = !(error instanceof MultiError);
    const isGone = hasCode(error, "nodeExists", "noNode", "badVersion");
    if (!isGone && !isRenewal(place.client, error)) throw error;
  } finally {
    if (delivery === null && mayExist) void claim.remove();
  }
  return delivery;
}

class Claim {
  readonly #place: QueueContext;
  readonly #node: ItemNode;
  readonly #item: string;
  readonly #claim: string;
  readonly #ticket: string;
  /** The claims of the node, with this one. */
  #claims = 0;
  #isCounted = false;
  #isDone = false;
  /** The name of the node that is to take the claim's place. */
  #postponement: string | undefined;
  readonly #removal = new AbortController();
  /** Resolves when all calls of `done` so far have ended. */
  #finishing: Promise<unknown> = Promise.resolve();

  constructor(place: QueueContext, node: ItemNode) {
    const { name } = node;
    this.#place = place;
    this.#node = node;
    this.#item = joinPath(place.items, name);
    this.#claim = joinPath(place.claims, name);
    this.#ticket = joinPath(place.claims, TICKET_PREFIX + crypto.randomUUID());
  }

  async take(spent: readonly string[], signal: AbortSignal | undefined): Promise<Delivery | null> {
    const { client } = this.#place;
    const { name, messages, formerClaims } = this.#node;
    if (client.sessionSignal.aborted) await pauseBeforeRetry(signal);
    this.#isCounted = await this.#create(spent, signal);
    const statOf = (path: string) =>
      inAnySession(client, signal, () => client.exists(path, requestOptions(signal)));
    const [node, stat] = await Promise.all([statOf(this.#item), statOf(this.#ticket)]);
    // A node of the same name may have taken the place of the one that was read.
    if (stat === null || node?.czxid !== this.#node.stat.czxid) return null;
    this.#claims = Math.floor(node.cversion / 2);
    if (this.#claims > 1 && (await this.#isPostponed(signal))) return null;
    const [data, ...rest] = messages;
    if (data === undefined) {
      await this.#finish(requestOptions(signal));
      return null;
    }
    const ticket = { path: this.#ticket, stat };
    const hold = Hold.of(client, ticket, () => this.remove(), this.#isUnfinished);
    if (hold === null) return null;
    void this.#followItem(hold);
    const release = async (options?: ReleaseOptions): Promise<void> => {
      // Programs also pass the function as a callback, which may get anything.
      if (options?.constructor === Object) {
        checkOptions("release the item", options, { delayMs: is.anything });
        const { delayMs = 0 } = options;
        if (delayMs !== 0) this.#postponement ??= postponementName(name, delayMs);
      }
      await hold.release();
    };
    const item: Omit<QueueItem, keyof Content> = {
      id: rest.length === 0 ? name : `${name}#${rest.length}`,
      data,
      token: hold.token,
      deliveries: this.#isCounted ? this.#claims - formerClaims : 0,
      signal: hold.signal,
      done: async (options = {}) => {
        checkOptions("finish the item", options, { signal: is.signal, ops: is.listOf(is.object) });
        const finishing = this.#finishing.then(() => this.#finish(options));
        this.#finishing = finishing.catch(() => undefined);
        await unlessAborted(options.signal, finishing);
        void release();
      },
      release,
      [Symbol.asyncDispose]: release,
    };
    return { item: withContent(item), hold };
  }

  /** Another consumer may have claimed and postponed the item since the last listing. */
  async #isPostponed(signal: AbortSignal | undefined): Promise<boolean> {
    const { client, claims } = this.#place;
    const list = () => childrenOf(client, claims, requestOptions(signal));
    return postponementsAmong(await inAnySession(client, signal, list)).some(
      ({ item, dueMs }) => item === this.#node.name && dueMs > Date.now(),
    );
  }

  /** Ends the hold if the item is deleted: the claim would block a new item of that name. */
  async #followItem(hold: Hold): Promise<void> {
    const { client } = this.#place;
    const path = this.#item;
    const { signal } = this.#removal;
    try {
      await watchLoop(client, path, signal, async (watch) => {
        if (!(await this.#isUnfinished()) || signal.aborted) return false;
        return (await client.exists(path, { watch }))?.czxid === this.#node.stat.czxid;
      });
    } catch (error) {
      if (isRefusal(client, error)) client.reportError(error, { action: "watch the item", path });
      return;
    }
    if (await this.#isUnfinished()) await hold.release();
  }

  /** Waits for `done`, if it is under way: its own changes need no new read. */
  readonly #isUnfinished = async (): Promise<boolean> => {
    await this.#finishing;
    return !this.#isDone;
  };

  /** Creates ticket and claim; resolves with whether the delivery could be counted. */
  async #create(spent: readonly string[], signal: AbortSignal | undefined): Promise<boolean> {
    const { client, claims } = this.#place;
    const tally = joinPath(this.#item, TALLY);
    const claiming: TransactionOp[] = [
      { type: "create", path: this.#ticket, mode: "ephemeral" },
      { type: "create", path: this.#claim, mode: "ephemeral" },
      { type: "check", path: this.#item, version: this.#node.stat.version },
      ...spent.map((name) => ({ type: "delete" as const, path: joinPath(claims, name) })),
    ];
    const counting: TransactionOp[] = [
      { type: "create", path: tally },
      { type: "delete", path: tally },
    ];
    try {
      await commitOnce(client, [...claiming, ...counting], signal);
      return true;
    } catch (error) {
      if (!(error instanceof MultiError) || error.failedIndex < claiming.length) throw error;
    }
    await commitOnce(client, claiming, signal);
    return false;
  }

  /** Deletes claim and ticket, as far as they exist. Never rejects. */
  async remove(): Promise<void> {
    this.#removal.abort();
    // Only the ticket can tell a `done` that has lost its reply whether it has succeeded.
    await this.#finishing;
    const { client, claims } = this.#place;
    const requeue = (...more: TransactionOp[]): Promise<unknown> => {
      const all = client.transaction().delete(this.#ticket, 0).delete(this.#claim);
      for (const op of more) all.add(op);
      return inAnySession(client, undefined, () => all.commit());
    };
    if (!this.#isDone) {
      const name = this.#postponement;
      const later =
        name === undefined ? [] : [{ type: "create" as const, path: joinPath(claims, name) }];
      await requeue(...later)
        .catch((error: unknown) => {
          if (!(error instanceof MultiError) || error.failedIndex < 2) return undefined;
          client.reportError(error, { action: "put off", path: this.#item });
          return requeue();
        })
        .catch(() => undefined);
    }
    await deleteForSure(client, this.#ticket);
  }

  async #finish({ ops = [], signal }: DoneOptions): Promise<void> {
    const { client, layout } = this.#place;
    const path = this.#item;
    if (this.#isDone) {
      throw ZkError.because("noNode", "finish", { path, reason: "the item is already done" });
    }
    const rest = this.#node.messages.slice(1);
    const count = Buffer.alloc(COUNT_BYTES);
    // The proof below counts as a claim.
    count.writeUInt32BE(this.#claims + Number(this.#isCounted));
    const removing: TransactionOp[] = [
      rest.length === 0
        ? { type: "delete", path }
        : { type: "setData", path, data: Buffer.concat([layout.encode(rest), count]) },
      { type: "delete", path: this.#claim },
    ];
    const tally = joinPath(path, TALLY);
    const proving: TransactionOp[] = [
      { type: "create", path: tally, mode: "persistentSequential" },
      { type: "delete", path: tally + String(this.#claims).padStart(SEQUENCE_DIGITS, "0") },
    ];
    if (!this.#isCounted && (await this.#isReplaced(signal))) throw this.#lost();
    // Either way, the caller's operations begin at the same `failedIndex`.
    const [before, after] = this.#isCounted ? [proving, removing] : [removing, []];
    const ticket = { type: "setData", path: this.#ticket, data: "", version: 0 } as const;
    try {
      await commitOnce(client, [ticket, ...before, ...ops, ...after], signal);
      this.#isDone = true;
      if (rest.length === 0) this.#place.onDeleted(this.#node.name);
    } catch (error) {
      if (error instanceof ZkError && error.outcomeUnknown) {
        throw asErrorOf("finish", path, signal, error);
      }
      if (!(error instanceof MultiError) || error.code !== "noNode") throw error;
      const isCallers = ops[error.failedIndex - 1 - before.length] !== undefined;
      throw isCallers ? error : this.#lost(error);
    }
  }

  async #isReplaced(signal: AbortSignal | undefined): Promise<boolean> {
    const { client } = this.#place;
    await catchUp(client, signal);
    const readStat = () => client.exists(this.#item, requestOptions(signal));
    const stat = await inAnySession(client, signal, readStat);
    return stat !== null && stat.czxid !== this.#node.stat.czxid;
  }

  #lost(cause?: unknown): ZkError {
    const reason = "this consumer no longer holds the item";
    return ZkError.because("noNode", "finish", { path: this.#item, reason, cause });
  }
}
