/** `ensemble backup list` and `ensemble backup verify`. */
import {
  findStretches,
  joinStretches,
  openArchive,
  openStore,
  verifyStretch,
} from "../../backup/index.ts";
import type { StoreKeys } from "../../backup/index.ts";
import type { Output } from "../output/output.ts";
import { listAll } from "./choose-ensemble.ts";
import { describeMoment, momentOf } from "./moment-text.ts";
import type { ShownMoment } from "./moment-text.ts";
import { watchStore } from "./watch-store.ts";

interface ShownRange {
  readonly ensemble: string;
  readonly from: ShownMoment;
  readonly to: ShownMoment;
}

export async function runList(archive: string, output: Output): Promise<void> {
  const store = await openStore(archive);
  for (const ensemble of await listAll(store)) {
    const ranges = joinStretches(await findStretches(store, await openArchive(store, ensemble)));
    for (const { from, to } of ranges) {
      const range = { ensemble, from: momentOf(from), to: momentOf(to) };
      output.result(range, () => [describeRange(range)]);
    }
  }
}

/** @throws BackupError for the first object that is damaged or missing. */
export async function runVerify(archive: string, keys: StoreKeys, output: Output): Promise<void> {
  await watchStore(await openStore(archive, keys), output, async (store) => {
    for (const ensemble of await listAll(store)) {
      for (const stretch of await findStretches(store, await openArchive(store, ensemble))) {
        const { exactFrom: zxid, timeMs } = stretch.base;
        const to = momentOf(await verifyStretch(store, stretch));
        const range = { ensemble, from: momentOf({ zxid, timeMs }), to, state: "good" };
        output.result(range, (_, paint) => [`${describeRange(range)}: ${paint("good", "good")}`]);
      }
    }
  });
}

function describeRange({ ensemble, from, to }: ShownRange): string {
  return `${ensemble}: ${describeMoment(from)} to ${describeMoment(to)}`;
}
