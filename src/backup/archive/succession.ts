/** The record of the earlier histories that a history continues. It is never encrypted. */
import * as v from "valibot";
import type { DeepReadonly } from "../../base/index.ts";
import { ZXID_TEXT } from "../../subtree/index.ts";
import { successionName } from "../names/object-names-format.ts";
import { readWhole, type ArchiveStore } from "../stores/store.ts";
import { isTransient, isUnavailable } from "./store-failures.ts";

const FORMAT = 1;

const RECORD = v.object({
  format: v.literal(FORMAT),
  /**
   * When each earlier history was taken over, in ms, by its directory. The key `*` stands for all
   * histories of the same ensemble.
   */
  continues: v.record(v.string(), v.pipe(v.number(), v.finite())),
  /** The last transaction of each when it was restored, in hexadecimal. None up to 0.5.0. */
  ends: v.optional(v.record(v.string(), ZXID_TEXT), {}),
});

/** An earlier history that went on after its time or its end has diverged. */
export type Succession = DeepReadonly<Omit<v.InferOutput<typeof RECORD>, "format">>;

/** Returns null if the record is missing, corrupt or of another format. */
export async function readSuccession(
  store: ArchiveStore,
  folder: string,
): Promise<Succession | null> {
  try {
    const text = (await readWhole(store, successionName(folder))).toString("utf8");
    const stored: unknown = JSON.parse(text);
    // The output of `parse` would lack a history that is named `prototype` or `constructor`.
    return v.is(RECORD, stored) ? { continues: stored.continues, ends: stored.ends ?? {} } : null;
  } catch (error) {
    if (isUnavailable(error)) throw error;
    return null;
  }
}

export interface Predecessors {
  readonly earlier: readonly string[];
  readonly restoredTo?: Succession["ends"] | undefined;
}

/** Writes the record once. It includes those of `earlier`, which retention may delete. */
export async function recordSuccession(
  store: ArchiveStore,
  folder: string,
  { earlier, restoredTo = {} }: Predecessors,
  nowMs: number,
): Promise<void> {
  if ((await readSuccession(store, folder)) !== null) return;
  const continues: Record<string, number> = {};
  const ends = new Map<string, string | undefined>();
  // The latest takeover of a history decides, also about whether it has an end.
  const add = (name: string, ms: number, end: string | undefined): void => {
    if (ms <= (continues[name] ?? -Infinity)) return;
    continues[name] = ms;
    ends.set(name, end);
  };
  for (const name of earlier) add(name, nowMs, restoredTo[name]);
  for (const parent of earlier.filter((name) => name !== "*")) {
    // It may have been given up because it is unreadable.
    const inherited = await readSuccession(store, parent).catch((error: unknown) => {
      if (isTransient(error)) throw error;
      return null;
    });
    for (const [name, ms] of Object.entries(inherited?.continues ?? {}))
      add(name, ms, inherited?.ends[name]);
  }
  const text = JSON.stringify({ format: FORMAT, continues, ends: Object.fromEntries(ends) });
  await store.create(successionName(folder), [Buffer.from(`${text}\n`)]);
}
