/**
 * Deletes a subtree while other clients may write to it. Children are deleted before their parents,
 * in batched transactions. Most nodes are leaves, so a batch is first deleted without listing
 * children. Every step is idempotent.
 */
import { systemTimers } from "../system/index.ts";
import { isZooKeeperPath, joinPath } from "../wire/index.ts";
import type { DeleteSubtreeOptions, RequestOptions } from "./client-options.ts";
import { retryTransient } from "./retry.ts";
import type { ChildrenAndStat } from "./replies.ts";
import type { TransactionOp } from "./transaction.ts";
import { ZkError, hasCode } from "./zk-error.ts";

/** What the deletion needs of a client. */
export interface DeletingClient {
  readonly hasEnded: boolean;
  readonly sessionTimeoutMs: number;
  readonly chroot: string;
  getChildren(path: string, options: RequestOptions): Promise<ChildrenAndStat>;
  delete(path: string, options: RequestOptions): Promise<void>;
  multi(ops: readonly TransactionOp[], options: RequestOptions): Promise<unknown>;
  sync(path: string, options: RequestOptions): Promise<void>;
}

const ACTION = "delete the subtree";
const BATCH_BYTES_MAX = 64 * 1024;
/** The bytes of a deletion in a transaction and in its reply, besides the path; rounded up. */
const OP_BYTES = 32;

/** @param nodesMax the most znodes in one batch. */
export async function deleteSubtree(
  client: DeletingClient,
  root: string,
  { keepRoot = false, signal }: DeleteSubtreeOptions,
  nodesMax: number,
): Promise<void> {
  const serverPath = root === "/" ? client.chroot || "/" : client.chroot + root;
  if (isZooKeeperPath(serverPath) || (serverPath === "/" && !keepRoot)) {
    const reason = "'path' is reserved: expected another node, or '/' with keepRoot";
    throw ZkError.because("badArguments", ACTION, { path: root, reason });
  }
  const deletion = new Deletion(client, signal, nodesMax);
  if (!keepRoot) {
    await deletion.remove([root]);
    return;
  }
  // The root is kept, so no `notEmpty` would reveal a stale listing.
  await deletion.retry(() => client.sync(root, deletion.options));
  const children = (await deletion.childrenOf(root)) ?? [];
  await deletion.remove(children.filter((path) => !isZooKeeperPath(client.chroot + path)));
}

class Deletion {
  readonly options: RequestOptions;
  readonly #client: DeletingClient;
  #nodesMax: number;

  constructor(client: DeletingClient, signal: AbortSignal | undefined, nodesMax: number) {
    this.#client = client;
    this.options = signal === undefined ? {} : { signal };
    this.#nodesMax = nodesMax;
  }

  /** Deletes these nodes with their descendants. */
  async remove(paths: readonly string[]): Promise<void> {
    for (let at = 0; at < paths.length;) {
      const batch = this.#batchAt(paths, at);
      try {
        await this.#removeBatch(batch);
        at += batch.length;
      } catch (error) {
        // The client or the server has a lower limit for a request or its reply.
        const isTooLarge = hasCode(error, "badArguments", "marshallingError");
        if (!isTooLarge || batch.length === 1 || this.#nodesMax === 1) throw error;
        this.#nodesMax = Math.ceil(Math.min(batch.length, this.#nodesMax) / 4);
      }
    }
  }

  /** Returns the paths of a node's children; null when the node is gone. */
  async childrenOf(path: string): Promise<string[] | null> {
    try {
      const { children } = await this.retry(() => this.#client.getChildren(path, this.options));
      return children.map((name) => joinPath(path, name));
    } catch (error) {
      if (hasCode(error, "noNode")) return null;
      throw error;
    }
  }

  retry<T>(attempt: () => Promise<T>): Promise<T> {
    const limits = { ...this.options, forMs: this.#client.sessionTimeoutMs };
    return retryTransient(this.#client, limits, attempt);
  }

  #batchAt(paths: readonly string[], at: number): string[] {
    const batch: string[] = [];
    let bytes = 0;
    for (const path of paths.slice(at, at + this.#nodesMax)) {
      bytes += OP_BYTES + Buffer.byteLength(this.#client.chroot + path);
      if (bytes > BATCH_BYTES_MAX && batch.length > 0) break;
      batch.push(path);
    }
    return batch;
  }

  async #removeBatch(batch: readonly string[]): Promise<void> {
    if (await this.#deleteTogether(batch)) return;
    const children = await Promise.all(batch.map((path) => this.childrenOf(path)));
    await this.remove(children.flatMap((paths) => paths ?? []));
    const left = batch.filter((_, at) => children[at] !== null);
    if (await this.#deleteTogether(left)) return;
    for (const path of await this.#deleteEach(left)) await this.#deleteContended(path);
  }

  /** Deletes a node below which others keep creating, or gives up after a session timeout. */
  async #deleteContended(path: string): Promise<void> {
    const forMs = this.#client.sessionTimeoutMs;
    const untilMs = systemTimers.monotonicMs() + forMs;
    let children: string[] | null = [];
    while (children !== null) {
      if (systemTimers.monotonicMs() >= untilMs) {
        const reason = `other clients kept creating nodes below it for ${forMs} ms`;
        throw ZkError.because("notEmpty", ACTION, { path, reason });
      }
      const few: string[] = children.length < this.#nodesMax ? children : [];
      if (few !== children) await this.remove(children);
      // Pipelined, to minimise the time in which other clients can add children.
      const [parents, listed]: [string[], string[] | null] = await Promise.all([
        this.#deleteEach([...few, path]),
        this.childrenOf(path),
      ]);
      if (!parents.includes(path)) return;
      await this.remove(parents.filter((parent) => parent !== path));
      children = listed;
    }
  }

  /** Returns false, and deletes nothing, when one of the nodes is gone or has children. */
  async #deleteTogether(paths: readonly string[]): Promise<boolean> {
    if (paths.length <= 1) return (await this.#deleteEach(paths)).length === 0;
    const ops = paths.map((path) => ({ type: "delete", path }) as const);
    try {
      await this.retry(() => this.#client.multi(ops, this.options));
      return true;
    } catch (error) {
      if (hasCode(error, "noNode", "notEmpty")) return false;
      throw error;
    }
  }

  /** Returns the nodes that are left because they have children. */
  async #deleteEach(paths: readonly string[]): Promise<string[]> {
    const deletions = paths.map(async (path) => {
      try {
        await this.retry(() => this.#client.delete(path, this.options));
      } catch (error) {
        if (hasCode(error, "notEmpty")) return [path];
        if (!hasCode(error, "noNode")) throw error;
      }
      return [];
    });
    return (await Promise.all(deletions)).flat();
  }
}
