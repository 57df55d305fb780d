/**
 * Writes to the target. Each transaction checks that this process still has the lock and that
 * nobody has stopped the mirror. It changes a node together with its receipt.
 */
import { MultiError, hasCode, type TransactionOp, type ZkError } from "../../client/index.ts";
import type { Target } from "../rules/index.ts";
import { pathAt } from "../subtree-format.ts";
import { Interruption, MirrorError } from "./mirror-error.ts";
import type { Step } from "./plan-step.ts";
import { encodeStored, isReserved } from "./state-format.ts";
import type { StoredState } from "./stored-state.ts";

/** The conditions of all writes. */
export interface Fence {
  readonly lockNode: string;
  readonly switchVersion: number;
  /** Aborts at the end of the run. */
  readonly signal: AbortSignal;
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
  readonly #state: StoredState;
  readonly #target: Target;
  readonly #signal: AbortSignal;
  readonly #checks: readonly TransactionOp[];
  /** Paths with a write in flight whose event has not arrived. */
  readonly #echoes = new Set<string>();

  constructor(state: StoredState, target: Target, { lockNode, switchVersion, signal }: Fence) {
    this.#state = state;
    this.#target = target;
    this.#signal = signal;
    this.#checks = [
      { type: "check", path: lockNode, version: -1 },
      { type: "check", path: state.pathOf("switch"), version: switchVersion },
    ];
  }

  /** Whether this writer caused an event. Returns true at most once per write. */
  takeEcho(subpath: string): boolean {
    return this.#echoes.delete(subpath);
  }

  /** @throws Interruption when the fence refuses; MirrorError when the state cannot be written. */
  async commit(...ops: readonly TransactionOp[]): Promise<void> {
    this.#signal.throwIfAborted();
    try {
      await this.#state.client.multi([...this.#checks, ...ops]);
    } catch (error) {
      if (!(error instanceof MultiError)) throw error;
      if (error.failedIndex < this.#checks.length) {
        throw new Interruption("The mirror was stopped, or this process has lost the lock");
      }
      if (!isReserved(error.path ?? "")) throw error;
      throw new MirrorError("state", `Cannot write mirror state to the target. ${error.message}`);
    }
  }

  /** @throws ZkError when the target rejects the step, or the copy has changed; AclReplaced. */
  async execute(subpath: string, step: Step, hasReceipt: boolean): Promise<void> {
    await this.executeAll([{ subpath, step, hasReceipt }]);
    if (step.type !== "setAcl") return;
    // A transaction cannot set an ACL. This request is bound to the session that has the lock.
    this.#signal.throwIfAborted();
    await this.#target.setAcl(pathAt(this.#target.root, subpath), step.acl, step.stat.aversion);
  }

  /** Executes steps in one transaction, which sets no ACL. @throws as `execute` does. */
  async executeAll(steps: readonly PathStep[]): Promise<void> {
    for (const { subpath, step } of steps) {
      if (["create", "setData", "delete"].includes(step.type)) this.#echoes.add(subpath);
    }
    try {
      await this.commit(...steps.flatMap((step) => this.#opsOf(step)));
      if (steps.some(({ step }) => shrinks(step))) this.freedCount += 1;
    } finally {
      for (const { subpath } of steps) this.#echoes.delete(subpath);
    }
  }

  #opsOf({ subpath, step, hasReceipt }: PathStep): TransactionOp[] {
    const path = pathAt(this.#target.root, subpath);
    const receiptPath = this.#state.receiptPath(subpath);
    const forget: TransactionOp[] = hasReceipt ? [{ type: "delete", path: receiptPath }] : [];
    const receipt = (mzxid: string | null, aversion: number): TransactionOp => {
      const node = { path: receiptPath, data: encodeStored({ mzxid, aversion }) };
      if (hasReceipt) return { type: "setData", ...node };
      return { type: "create", acl: this.#state.acl, ...node };
    };
    switch (step.type) {
      case "create": {
        const { data, acl } = step.original;
        return [{ type: "create", path, data, acl }, receipt(null, 0)];
      }
      case "setData": {
        const { version, aversion } = step.stat;
        return [{ type: "setData", path, data: step.data, version }, receipt(null, aversion)];
      }
      case "setAcl":
      case "adopt": {
        const { version, mzxid, aversion } = step.stat;
        const next = step.type === "setAcl" ? aversion + 1 : aversion;
        return [{ type: "check", path, version }, receipt(String(mzxid), next)];
      }
      case "delete":
        return [{ type: "delete", path, version: step.stat.version }, ...forget];
      case "forget":
        return forget;
    }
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
