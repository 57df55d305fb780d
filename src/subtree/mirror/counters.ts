/**
 * Keeps the sequence counters of the copies up with those of the source. A counter falls behind by
 * each child that is never copied: an ephemeral, excluded or short-lived one.
 */
import { ZkError, hasCode } from "../../client/index.ts";
import { counterOf } from "../../wire/index.ts";
import { batchSteps } from "../plan-batches.ts";
import type { ImportStep } from "../plan-steps.ts";
import { hasNode } from "../read-subtree.ts";
import { RAISE_MAX, planRaise, type Target } from "../rules/index.ts";
import { SubtreeError } from "../subtree-error.ts";
import { pathAt } from "../subtree-format.ts";
import { inBatches, parentSubpath } from "../subtree-table.ts";
import { counterName } from "../temporary-names.ts";
import type { MirrorOptions, Side } from "./mirror-options.ts";
import { counterKey, type MirrorStatus } from "./mirror-status.ts";
import { statOf } from "./origin.ts";
import type { PairReader } from "./pair-reader.ts";
import { isStepFailure, type TargetWriter } from "./target-writer.ts";

interface CounterParts {
  readonly target: Target;
  readonly reader: PairReader;
  readonly writer: TargetWriter;
  readonly status: MirrorStatus;
  readonly options: MirrorOptions;
}

export class Counters {
  readonly #parts: CounterParts;
  readonly #source: Side;
  readonly #suspects = new Set<string>();
  /** They wait for `retry`, so that a busy parent causes no stream of refused writes. */
  readonly #refused = new Set<string>();
  /** The temporary children of the raises in flight, by relative path. */
  readonly #temporary = new Set<string>();

  constructor(parts: CounterParts, source: Side) {
    this.#parts = parts;
    this.#source = source;
    this.retry();
  }

  /** Notes that the counter at a relative path may be behind. */
  suspect(subpath: string): void {
    const { options, reader } = this.#parts;
    if (options.keepsCounters === false || this.#refused.has(subpath)) return;
    if (reader.covers(subpath)) this.#suspects.add(subpath);
  }

  suspectParentOf(subpath: string): void {
    if (subpath !== "") this.suspect(parentSubpath(subpath));
  }

  /** Whether the target's events at a relative path come from a raise. */
  isTemporary(subpath: string): boolean {
    return this.#temporary.has(subpath);
  }

  retry(): void {
    this.#refused.clear();
    for (const subpath of this.#parts.status.counterPaths()) this.suspect(subpath);
  }

  /**
   * Raises the counters that are behind. Children that are still on their way make one go further
   * than it must, which only skips numbers.
   *
   * @param unlock tries to get the permissions for a read-only copy.
   */
  async raise(unlock: (subpath: string) => Promise<void>): Promise<void> {
    const suspects = [...this.#suspects];
    this.#suspects.clear();
    for await (const subpaths of inBatches(suspects)) {
      if ((await this.#tryRaise(subpaths)) === null) continue;
      await Promise.all(subpaths.map((subpath) => this.#raiseOne(subpath, unlock)));
    }
  }

  async #raiseOne(subpath: string, unlock: (subpath: string) => Promise<void>): Promise<void> {
    let failure = await this.#tryRaise([subpath]);
    if (hasCode(failure, "noAuth")) {
      await unlock(subpath);
      failure = await this.#tryRaise([subpath]);
    }
    if (failure === null || hasCode(failure, "noNode")) return;
    const { status, target } = this.#parts;
    const reason =
      failure instanceof ZkError
        ? `its sequence counter cannot rise: ${failure.reason ?? failure.message}`
        : failure.message;
    this.#refused.add(subpath);
    status.found(counterKey(subpath), {
      kind: "refused",
      path: pathAt(target.root, subpath),
      reason,
    });
  }

  /** Returns the first failure that concerns only one of the paths. */
  async #tryRaise(subpaths: readonly string[]): Promise<Error | null> {
    const { writer, status, target } = this.#parts;
    const children: string[] = [];
    const plan = async (subpath: string): Promise<ImportStep[]> => {
      const count = await this.#gapAt(subpath);
      if (count === 0) return [];
      const name = await this.#freeNameBelow(subpath);
      children.push(`${subpath}/${name}`);
      return [{ type: "raise", path: pathAt(target.root, subpath), count, name }];
    };
    try {
      const steps = await Promise.all(subpaths.map(plan));
      for (const child of children) this.#temporary.add(child);
      for (const batch of batchSteps(steps.flat())) {
        if (batch.type === "multi") await writer.commit(...batch.ops);
      }
    } catch (error) {
      if (error instanceof SubtreeError || isStepFailure(error)) return error;
      throw error;
    } finally {
      for (const child of children) this.#temporary.delete(child);
    }
    for (const subpath of subpaths) status.solved(counterKey(subpath));
    return null;
  }

  async #freeNameBelow(subpath: string): Promise<string> {
    const { client, root } = this.#parts.target;
    for (let takenCount = 0; ; takenCount++) {
      const name = counterName(takenCount);
      if (!(await hasNode(client, pathAt(root, `${subpath}/${name}`)))) return name;
    }
  }

  async #gapAt(subpath: string): Promise<number> {
    const { target, options, reader } = this.#parts;
    const read = ({ client, root }: Side) => statOf(client, pathAt(root, subpath));
    // In the other order, a child that is copied in between would hide a gap.
    const copy = await read(target);
    const original = await read(this.#source);
    if (copy?.ephemeralOwner !== 0n || original === null) return 0;
    const { raiseMax = RAISE_MAX } = options;
    const awaitsChild = reader.postponed !== null && parentSubpath(reader.postponed) === subpath;
    const reached = counterOf(copy) + Number(awaitsChild);
    const counters = { wanted: counterOf(original), reached, raiseMax };
    const count = planRaise(counters, () => "");
    return count === "exhausted" ? 0 : count;
  }
}
