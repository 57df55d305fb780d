/** Tracks nodes that a recipe cannot use, and reports each once. */
import { ZkError, mapInBatches, type DataAndStat, type EnsembleClient } from "../client/index.ts";
import { joinPath } from "../wire/index.ts";
import { catchUp, childrenOf } from "./nodes.ts";
import { inAnySession, isRefusal, orNull, requestOptions, unlessAborted } from "./retry.ts";

/** The bad nodes of one recipe, by path. */
export class BadNodes {
  readonly problems = new Map<string, unknown>();
  readonly #client: EnsembleClient;
  readonly #action: string;

  /** @param action what cannot be done with a bad node; it completes "Cannot …". */
  constructor(client: EnsembleClient, action: string) {
    this.#client = client;
    this.#action = action;
  }

  add(path: string, problem: unknown): void {
    const isNew = !this.problems.has(path);
    this.problems.set(path, problem);
    if (isNew) this.#client.reportError(problem, { action: this.#action, path });
  }

  /** Forgets the bad children of `folder` that are not among `names` any more. */
  keepOnly(folder: string, names: readonly string[]): void {
    if (this.problems.size === 0) return;
    const paths = new Set(names.map((name) => joinPath(folder, name)));
    const prefix = joinPath(folder, "");
    for (const path of this.problems.keys()) {
      if (path.startsWith(prefix) && !paths.has(path)) this.problems.delete(path);
    }
  }

  /** Reports children that do not match `pattern`, but that the recipe must count anyway. */
  noteForeign(folder: string, names: readonly string[], pattern: RegExp, effect: string): void {
    this.keepOnly(folder, names);
    for (const name of names.filter((one) => !pattern.test(one))) {
      const path = joinPath(folder, name);
      const reason = `it is not a node of this recipe, but ${effect} until it is deleted`;
      this.add(path, ZkError.because("badArguments", this.#action, { path, reason }));
    }
  }

  /** Resolves as `reading` does; with null when the node is missing, or the read is refused. */
  async unlessRefused<T>(path: string, reading: Promise<T>): Promise<T | null> {
    try {
      return await orNull(reading, "noNode");
    } catch (error) {
      if (!isRefusal(this.#client, error)) throw error;
      this.add(path, error);
      return null;
    }
  }

  /** Syncs, and then reads all readable children of `folder`. */
  async readChildren(
    folder: string,
    signal: AbortSignal | undefined,
  ): Promise<Map<string, DataAndStat>> {
    const client = this.#client;
    await catchUp(client, signal);
    const list = () => childrenOf(client, folder, requestOptions(signal));
    const names = await inAnySession(client, signal, list);
    this.keepOnly(folder, names);
    const children = new Map<string, DataAndStat>();
    const reading = mapInBatches(client, names, async (name) => {
      const path = joinPath(folder, name);
      const found = await inAnySession(client, signal, () => {
        return this.unlessRefused(path, client.getData(path));
      });
      if (found !== null) children.set(name, found);
    });
    await unlessAborted(signal, reading);
    return children;
  }
}
