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
import { walkAll } from "./walk-subtree.ts";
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

/** Splits `paths` into the deletions of one transaction each. */
export function* deletionBatches(
  { chroot }: Pick<DeletingClient, "chroot">,
  paths: readonly string[],
  { nodesMax, bytesMax }: { readonly nodesMax: number; readonly bytesMax: number },
): Generator<string[]> {
  let batch: string[] = [];
  let bytes = 0;
  for (const path of paths) {
    const opBytes = OP_BYTES + Buffer.byteLength(chroot + path);
    if (batch.length === nodesMax || (batch.length > 0 && bytes + opBytes > bytesMax)) {
      yield batch;
      [batch, bytes] = [[], 0];
    }
    batch.push(path);
    bytes += opBytes;
  }
  if (batch.length > 0) yield batch;
}

/** Nodes to delete, none of which is below another. */
interface Step {
  readonly paths: readonly string[];
  /** Whether their children have been listed, and deleted by earlier steps. */
  readonly isEmptied: boolean;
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
  remove(paths: readonly string[]): Promise<void> {
    // A step is a batch itself, and must wait for the steps below it.
    const options = { order: "depthFirst", batchMax: 1 } as const;
    return walkAll(this.#split({ paths, isEmptied: false }), (step) => this.#visit(step), options);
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

  /** Returns steps that each fit in a transaction. */
  #split({ paths, isEmptied }: Step): Step[] {
    const limits = { nodesMax: this.#nodesMax, bytesMax: BATCH_BYTES_MAX };
    const batches = deletionBatches(this.#client, paths, limits);
    return Array.from(batches, (batch) => ({ paths: batch, isEmptied }));
  }

  /** Returns the steps that remain to delete the nodes of `step`. */
  async #visit(step: Step): Promise<Step[]> {
    const { paths, isEmptied } = step;
    if (paths.length > this.#nodesMax) return this.#split(step);
    try {
      if (await this.#deleteTogether(paths)) return [];
      if (!isEmptied) return await this.#descend(paths);
      for (const path of await this.#deleteEach(paths)) await this.#deleteContended(path);
      return [];
    } catch (error) {
      // The client or the server has a lower limit for a request or its reply.
      const isTooLarge = hasCode(error, "badArguments", "marshallingError");
      if (!isTooLarge || paths.length === 1 || this.#nodesMax === 1) throw error;
      this.#nodesMax = Math.ceil(Math.min(paths.length, this.#nodesMax) / 4);
      return this.#split(step);
    }
  }

  async #descend(paths: readonly string[]): Promise<Step[]> {
    const children = await Promise.all(paths.map((path) => this.childrenOf(path)));
    const below = this.#split({ paths: children.flatMap((list) => list ?? []), isEmptied: false });
    return [...below, { paths: paths.filter((_, at) => children[at] !== null), isEmptied: true }];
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
