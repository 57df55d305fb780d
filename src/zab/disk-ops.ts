/**
 * The disk operations of a peer that are not durable yet, with the role that started each. The role
 * is kept so that a later role does not hear of operations that it did not start.
 */
import { assert, Fifo } from "../base/index.ts";
import type { VolumeRecord } from "../wire/index.ts";
import type { LogMarks } from "./log-marks.ts";
import type { RoleMachine } from "./peer-context.ts";
import type { DiskOp, Outbox } from "./ready.ts";

interface StartedOp {
  readonly op: DiskOp;
  readonly role: RoleMachine | undefined;
}

export class DiskOps {
  readonly #outbox: Outbox;
  readonly #log: LogMarks;
  /** Invariant: `seq` ascends, so the operations up to one of them are a prefix. */
  readonly #started = new Fifo<StartedOp>();
  /** How many operations of the pending `Ready` are already in `#started`. */
  #recorded = 0;
  #volumeOps = 0;
  #volume: VolumeRecord | undefined;

  constructor(outbox: Outbox, log: LogMarks) {
    this.#outbox = outbox;
    this.#log = log;
  }

  /** The last record about the disk that has become durable; undefined if none was saved. */
  get volume(): VolumeRecord | undefined {
    return this.#volume;
  }

  get length(): number {
    return this.#started.length;
  }

  /** Records what was added to the pending `Ready` since the last call, as started by `role`. */
  record(role: RoleMachine | undefined): void {
    const { disk } = this.#outbox.pending;
    for (; this.#recorded < disk.length; this.#recorded++) {
      const op = disk[this.#recorded];
      if (op !== undefined) this.#started.push({ op, role });
      if (op?.kind === "volume") this.#volumeOps += 1;
    }
  }

  /** Notes that the pending `Ready`, all of which is recorded, is handed out. */
  handedOut(): void {
    assert(this.#recorded === this.#outbox.pending.disk.length, "each disk operation is awaited");
    this.#recorded = 0;
  }

  /** Whether a change of the volume record is among the operations. */
  get changesVolume(): boolean {
    return this.#volumeOps > 0;
  }

  find(seq: number): DiskOp | undefined {
    return this.#started.slice().find(({ op }) => op.seq === seq)?.op;
  }

  /** Removes the operations up to `seq`, now durable, and notifies `role` of those it started. */
  persisted(seq: number, role: RoleMachine | undefined): void {
    for (let next = this.#started.peek(); next !== undefined; next = this.#started.peek()) {
      const { op, role: starter } = next;
      if (op.seq > seq) break;
      this.#started.shift();
      if (op.kind === "append") this.#log.persisted(op.run);
      if (op.kind === "volume") [this.#volume, this.#volumeOps] = [op.record, this.#volumeOps - 1];
      if (starter !== undefined && starter === role && role.endReason === undefined)
        role.durable(op);
    }
  }
}
