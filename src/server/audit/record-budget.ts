/**
 * Bounds the audit records that anybody can cause at will, so that a flood does not rotate the
 * other records away. Each kind has its own budget, so a port scanner cannot hide wrong passwords.
 * At the end of a period, one record for each kind says how many were left out.
 */
import type { AuditRecord } from "./audit-record.ts";

const PERIOD_MS = 60_000;
const PER_KIND_MAX = 60;
const PER_SOURCE_MAX = 10;

interface Tally {
  /** Low-cardinality fields only; none holds untrusted text. */
  readonly kind: Pick<AuditRecord, "operation" | "scheme" | "port" | "result">;
  /** The source of each record that was written. */
  readonly sources: string[];
  leftOut: number;
}

export class RecordBudget {
  readonly #write: (record: AuditRecord) => void;
  readonly #tallies = new Map<string, Tally>();
  #timer: NodeJS.Timeout | undefined;

  constructor(write: (record: AuditRecord) => void) {
    this.#write = write;
  }

  /** Writes the record, or counts it as left out. */
  offer(record: AuditRecord, source: string): void {
    this.#timer ??= setTimeout(() => this.endPeriod(), PERIOD_MS).unref();
    const { operation, scheme, port, result } = record;
    const kind = { operation, scheme, port, result };
    const key = JSON.stringify(kind);
    const tally = this.#tallies.get(key) ?? { kind, sources: [], leftOut: 0 };
    this.#tallies.set(key, tally);
    const ofSource = tally.sources.filter((one) => one === source).length;
    if (tally.sources.length >= PER_KIND_MAX || ofSource >= PER_SOURCE_MAX) {
      tally.leftOut += 1;
      return;
    }
    tally.sources.push(source);
    this.#write(record);
  }

  endPeriod(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    for (const { kind, leftOut } of this.#tallies.values()) {
      if (leftOut > 0) this.#write({ ...kind, leftOut });
    }
    this.#tallies.clear();
  }
}
