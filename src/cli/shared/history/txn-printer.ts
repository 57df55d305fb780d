/** Prints the transactions of a history that pass a filter, and counts them. */
import { EphemeralNodes, filterTxn, isFiltering, type TxnFilter } from "../../../backup/index.ts";
import type { DecodedTxn } from "../../../wire/index.ts";
import type { Output } from "../output/output.ts";
import { describeTxn, formatFields, timeText } from "./format-txn.ts";

export interface PrinterFlags extends TxnFilter {
  readonly data?: boolean;
}

export class TxnPrinter {
  /** Set if the filter asks for znodes, which the end of a session may not list. */
  readonly ephemerals: EphemeralNodes | undefined;
  readonly #flags: PrinterFlags;
  readonly #output: Output;
  readonly #onProgress: (done: number) => void;
  #readCount = 0;
  #printedCount = 0;
  #firstMs: number | undefined;
  #lastMs = 0;

  constructor(flags: PrinterFlags, output: Output) {
    const asksForNodes = flags.path !== undefined || flags.type !== undefined;
    this.ephemerals = asksForNodes ? new EphemeralNodes() : undefined;
    this.#flags = flags;
    this.#output = output;
    this.#onProgress = output.progress.of("Transactions read");
  }

  get readCount(): number {
    return this.#readCount;
  }

  /** Takes the next transaction. Returns a promise if the reader of the output is behind. */
  add(decoded: DecodedTxn): Promise<void> | undefined {
    this.#readCount += 1;
    this.#lastMs = decoded.header.timeMs;
    this.#firstMs ??= this.#lastMs;
    const whole = this.ephemerals?.complete(decoded) ?? decoded;
    this.ephemerals?.apply(decoded);
    const filtered = filterTxn(whole, this.#flags);
    this.#onProgress(this.#readCount);
    if (filtered === null) return undefined;
    this.#printedCount += 1;
    const fields = describeTxn(filtered, this.#flags.data === true);
    this.#output.result(fields, () => [formatFields(fields)]);
    return this.#output.whenDrained();
  }

  /** Reports what was searched, so that an empty answer cannot mislead. */
  end(): void {
    this.#output.progress.end();
    if (!isFiltering(this.#flags)) return;
    const firstMs = this.#firstMs;
    const span =
      firstMs === undefined ? "" : ` from ${timeText(firstMs)} to ${timeText(this.#lastMs)}`;
    this.#output.remark(`Found ${this.#printedCount} of ${this.#readCount} transactions${span}`);
  }
}
