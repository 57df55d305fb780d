/**
 * Events (`events.k8s.io/v1`) about objects, for people who look at them with kubectl. Recording is
 * best effort: callers never wait for it, and limits keep it harmless. An event that repeats within
 * some minutes is counted in the existing Event. Each object has a budget for each reason, which
 * refills slowly, so that frequent Events do not hide rare ones. The numbers of Events that wait or
 * are remembered are bounded; beyond these limits the recorder drops Events and counts them. Events
 * do not replace the log: callers also log what matters.
 */

import type { Logger } from "../base/index.ts";
import type { Timers } from "../system/index.ts";
import type { KubeClient } from "./kube-client.ts";
import type { ResourceType } from "./kube-object.ts";
import { formatMicroTime } from "./lease-record.ts";

const EVENT: ResourceType = {
  group: "events.k8s.io",
  version: "v1",
  kind: "Event",
  plural: "events",
};

/** A repetition within this time belongs to the same Event; a later one makes a new Event. */
const SERIES_MS = 10 * 60_000;

/** The count of an Event is written at most this often. */
const REWRITE_MS = 60_000;

/** The token bucket for new Events per object and reason: its size and refill interval. */
const BURST_MAX = 25;
const REFILL_MS = 5 * 60_000;

/** How many series, and how many budgets, are remembered. */
const CACHE_ENTRIES_MAX = 2048;

/** How many Events may wait to be sent, so that an API server that accepts none costs no memory. */
const PENDING_MAX = 128;

/** The API rejects longer notes. */
const NOTE_BYTES_MAX = 1024;

/** The object that an Event is about. */
export interface EventSubject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

export interface EventNote {
  readonly type: "Normal" | "Warning";
  /** The reason, in one CamelCase word. */
  readonly reason: string;
  /** The operation that was done or failed, in one CamelCase word. */
  readonly action: string;
  /** A text for people, without times and other parts that differ each time. */
  readonly note: string;
}

/** Dependencies of a recorder, and the names that it reports under. */
export interface EventRecorderOptions {
  readonly client: KubeClient;
  readonly timers: Timers;
  readonly logger: Logger;
  /** Name of the controller, such as `ensemble.dev/operator`. */
  readonly controller: string;
  /** This process. */
  readonly instance: string;
}

/** One event that happened once or more. */
interface Series {
  readonly subject: EventSubject;
  readonly note: EventNote;
  readonly name: string;
  readonly eventTime: string;
  count: number;
  lastMs: number;
  lastTime: string;
  writtenMs: number;
}

interface TokenBucket {
  left: number;
  refilledMs: number;
}

/** Records Events; `record()` may be called from anywhere and does not fail. */
export class EventRecorder {
  readonly #options: EventRecorderOptions;
  /** The series by content, the least recently recorded first. */
  readonly #series = new Map<string, Series>();
  readonly #budgets = new Map<string, TokenBucket>();
  readonly #pending = new Set<Series>();
  #sending: Promise<void> | undefined;
  #made = 0;
  #dropped = 0;

  constructor(options: EventRecorderOptions) {
    this.#options = options;
  }

  /** How many Events were dropped. */
  get dropped(): number {
    return this.#dropped;
  }

  /** Records that something happened to an object. */
  record(subject: EventSubject, note: EventNote): void {
    const nowMs = this.#options.timers.monotonicMs();
    const key = [subject.uid, note.type, note.reason, note.action, note.note].join("\n");
    const before = this.#series.get(key);
    const isNew = before === undefined || nowMs - before.lastMs >= SERIES_MS;
    if (isNew && !this.#takeToken(`${subject.uid} ${note.reason}`, nowMs)) {
      this.#dropped += 1;
      return;
    }
    const series = isNew ? this.#begin(subject, note, nowMs) : before;
    if (!isNew) {
      series.count += 1;
      series.lastMs = nowMs;
      series.lastTime = this.#time();
    }
    touchLru(this.#series, key, series);
    // Write the second occurrence at once: it is news that the event repeats.
    if (series.count <= 2 || nowMs - series.writtenMs >= REWRITE_MS) this.#send(series, nowMs);
  }

  /** Resolves when no Event waits to be sent. */
  async flush(): Promise<void> {
    await this.#sending;
  }

  #begin(subject: EventSubject, note: EventNote, nowMs: number): Series {
    this.#made += 1;
    const wallMs = this.#options.timers.wallMs();
    const time = formatMicroTime(wallMs);
    return {
      subject,
      note,
      name: `${subject.name}.${wallMs.toString(16)}${this.#made.toString(16).padStart(4, "0")}`,
      eventTime: time,
      count: 1,
      lastMs: nowMs,
      lastTime: time,
      writtenMs: nowMs,
    };
  }

  /** Takes one Event from a budget. Returns false if the budget is used up. */
  #takeToken(key: string, nowMs: number): boolean {
    const budget = this.#budgets.get(key) ?? { left: BURST_MAX, refilledMs: nowMs };
    const refills = Math.floor((nowMs - budget.refilledMs) / REFILL_MS);
    budget.left = Math.min(BURST_MAX, budget.left + refills);
    budget.refilledMs += refills * REFILL_MS;
    touchLru(this.#budgets, key, budget);
    if (budget.left === 0) return false;
    budget.left -= 1;
    return true;
  }

  #send(series: Series, nowMs: number): void {
    series.writtenMs = nowMs;
    if (this.#pending.size >= PENDING_MAX && !this.#pending.has(series)) {
      this.#dropped += 1;
      return;
    }
    this.#pending.add(series);
    this.#sending ??= this.#sendAll();
  }

  /** Sends Events one after the other, in the order in which they were recorded. */
  async #sendAll(): Promise<void> {
    for (const series of this.#pending) {
      this.#pending.delete(series);
      await this.#write(series);
    }
    this.#sending = undefined;
  }

  async #write(series: Series): Promise<void> {
    const { client, controller, instance, logger } = this.#options;
    const { subject, note, count } = series;
    const manifest = {
      apiVersion: "events.k8s.io/v1",
      kind: "Event",
      metadata: { namespace: subject.namespace, name: series.name },
      eventTime: series.eventTime,
      reportingController: controller,
      reportingInstance: instance,
      action: note.action,
      reason: note.reason,
      note: truncateNote(note.note),
      type: note.type,
      regarding: subject,
      ...(count === 1 ? {} : { series: { count, lastObservedTime: series.lastTime } }),
    };
    try {
      await client.apply(EVENT, manifest, { fieldManager: controller, force: true });
    } catch (error) {
      this.#dropped += 1;
      logger.warn("Failed to write Event", { reason: note.reason, note: note.note, error });
    }
  }

  #time(): string {
    return formatMicroTime(this.#options.timers.wallMs());
  }
}

/** Cuts a text to the length that a note may have, in whole characters. */
function truncateNote(text: string): string {
  const { read } = new TextEncoder().encodeInto(text, new Uint8Array(NOTE_BYTES_MAX));
  return text.slice(0, read);
}

/** Marks an entry as most recently used, and evicts the oldest if there are too many. */
function touchLru<T>(entries: Map<string, T>, key: string, value: T): void {
  entries.delete(key);
  entries.set(key, value);
  if (entries.size <= CACHE_ENTRIES_MAX) return;
  const [oldest] = entries.keys();
  if (oldest !== undefined) entries.delete(oldest);
}
