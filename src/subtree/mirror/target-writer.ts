/**
 * Writes to the target. Each transaction checks that this process still has the lock and that
 * nobody has stopped the mirror. It changes a node together with its receipt. An exclusive mirror
 * has no state, and so none of these.
 */
import { MultiError, hasCode, type TransactionOp, type ZkError } from "../../client/index.ts";
import { createOp } from "../plan-batches.ts";
import type { Target } from "../rules/index.ts";
import { pathAt } from "../subtree-format.ts";
import { lifetimeOf } from "../subtree-table.ts";
import { Interruption, MirrorError } from "./mirror-error.ts";
import type { Step } from "./plan-step.ts";
import { encodeStored, isReserved } from "./state-format.ts";
import type { StoredState } from "./stored-state.ts";
import { VersionRaises } from "./version-raises.ts";

/** The most data of several steps in one transaction, well below the usual limit of a request. */
const JOINT_BYTES_MAX = 256 * 1024;

/** The conditions of all writes. */
export interface Fence {
  readonly state: StoredState;
  readonly lockNode: string;
  readonly switchVersion: number;
}

export interface PathStep {
  readonly subpath: string;
  readonly step: Step;
  readonly hasReceipt: boolean;
  /** What the step overwrites. */
  readonly conflict?: string | undefined;
}

export class TargetWriter {
  /** Counts the writes that have freed quota. */
  freedCount = 0;
  readonly #state: StoredState | undefined;
  readonly #target: Target;
  readonly #signal: AbortSignal;
  readonly #checks: readonly TransactionOp[];
  /** Paths with a write in flight whose event has not arrived. */
  readonly #echoes = new Set<string>();

  /** @param signal aborts at the end of the run. */
  constructor(target: Target, fence: Fence | null, signal: AbortSignal) {
    this.#state = fence?.state;
    this.#target = target;
    this.#signal = signal;
    this.#checks = fence
      ? [
          { type: "check", path: fence.lockNode, version: -1 },
          { type: "check", path: fence.state.pathOf("switch"), version: fence.switchVersion },
        ]
      : [];
  }

  /** Whether this writer caused an event. Returns true at most once per write. */
  takeEcho(subpath: string): boolean {
    return this.#echoes.delete(subpath);
  }

  /** @throws Interruption when the fence refuses; MirrorError when the state cannot be written. */
  async commit(...ops: readonly TransactionOp[]): Promise<void> {
    this.#signal.throwIfAborted();
    try {
      await this.#target.client.multi([...this.#checks, ...ops]);
    } catch (error) {
      if (!(error instanceof MultiError)) throw error;
      if (error.failedIndex < this.#checks.length) {
        throw new Interruption("The mirror was stopped, or this process has lost the lock");
      }
      if (!isReserved(error.path ?? "")) throw error;
      throw new MirrorError("state", `Cannot write mirror state to the target. ${error.message}`);
    }
  }

  /**
   * @param before precede the step in its transaction, or in their own if that gets too large.
   * @throws ZkError when the target rejects the step, or the copy has changed; AclReplaced.
   */
  async execute(
    subpath: string,
    step: Step,
    hasReceipt: boolean,
    before: readonly PathStep[] = [],
  ): Promise<void> {
    const steps = [...before, { subpath, step, hasReceipt }];
    const bytes = steps.reduce((sum, one) => sum + (dataOf(one.step)?.length ?? 0), 0);
    if (bytes <= JOINT_BYTES_MAX) await this.executeAll(steps);
    else for (const one of steps) await this.executeAll([one]);
    if (step.type !== "setAcl") return;
    // A transaction cannot set an ACL. This request is bound to the session that has the lock.
    this.#signal.throwIfAborted();
    await this.#target.setAcl(pathAt(this.#target.root, subpath), step.acl, step.stat.aversion);
  }

  /** One transaction, which sets no ACL. @throws as `execute` does. */
  async executeAll(steps: readonly PathStep[]): Promise<void> {
    const raises = new VersionRaises();
    const ops = steps.flatMap((one) => {
      const { subpath, step } = one;
      const path = pathAt(this.#target.root, subpath);
      const raise = raises.after(path, step);
      // The event of a copy whose version is still behind leads to the next step.
      if (raise.isComplete && ["create", "setData", "delete"].includes(step.type))
        this.#echoes.add(subpath);
      // The last increment carries the data, which may not fit into a request twice.
      const data = raise.ops.length === 0 ? dataOf(step) : null;
      return [opOf(path, step, data) ?? [], raise.ops, this.#receiptOps(one)].flat();
    });
    try {
      await this.commit(...ops);
      if (steps.some(({ step }) => shrinks(step))) this.freedCount += 1;
    } finally {
      for (const { subpath } of steps) this.#echoes.delete(subpath);
    }
  }

  #receiptOps({ subpath, step, hasReceipt }: PathStep): TransactionOp[] {
    if (this.#state === undefined) return [];
    const { acl } = this.#state;
    const path = this.#state.receiptPath(subpath);
    const receipt = (mzxid: string | null, aversion: number): TransactionOp[] => {
      const node = { path, data: encodeStored({ mzxid, aversion }) };
      return [hasReceipt ? { type: "setData", ...node } : { type: "create", acl, ...node }];
    };
    switch (step.type) {
      case "create":
        return receipt(null, 0);
      case "setData":
        return receipt(null, step.stat.aversion);
      case "setAcl":
        return receipt(String(step.stat.mzxid), step.stat.aversion + 1);
      case "adopt":
        return receipt(String(step.stat.mzxid), step.stat.aversion);
      case "delete":
      case "forget":
        return hasReceipt ? [{ type: "delete", path }] : [];
    }
  }
}

function dataOf(step: Step): Buffer | null {
  if (step.type === "create") return step.original.data;
  return step.type === "setData" ? step.data : null;
}

/** Returns what a step's transaction does to the copy itself. */
function opOf(path: string, step: Step, data: Buffer | null): TransactionOp | null {
  switch (step.type) {
    case "create":
      return createOp(path, { ...step.original, data, ...lifetimeOf(step.original.storedOwner) });
    case "setData":
      return { type: "setData", path, data, version: step.stat.version };
    case "setAcl":
    case "adopt":
      return { type: "check", path, version: step.stat.version };
    case "delete":
      return { type: "delete", path, version: step.stat.version };
    case "forget":
      return null;
  }
}

/** Whether the target has refused a write, as opposed to being unavailable. */
export function isStepFailure(error: unknown): error is ZkError {
  return error instanceof MultiError || hasCode(error, "badArguments");
}

function shrinks(step: Step): boolean {
  if (step.type === "setData") return (step.data?.length ?? 0) < step.stat.dataLength;
  return step.type === "delete";
}
