/** Chooses the history that `ensemble backup offer` serves, and restores it. */
import { rm } from "node:fs/promises";
import path from "node:path";
import { isDeepStrictEqual } from "node:util";
import { BackupError, awaitTarget, describeOffer, findKnownEnd } from "../../backup/index.ts";
import { isPermanent, openArchive, readForRestore, restore } from "../../backup/index.ts";
import { exactNameOf, summariseHistories } from "../../backup/index.ts";
import type { ArchiveStore, Offer, Reading, RecoveryTarget } from "../../backup/index.ts";
import { VERSION_FOLDER } from "../../storage/index.ts";
import { formatHex } from "../../wire/index.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import type { Output } from "../shared/output/output.ts";
import { printingLogger } from "../shared/printing-logger.ts";
import { chooseEnsemble } from "./choose-ensemble.ts";
import type { RecoveryTargetFlags } from "./read-target.ts";
import { watchStore } from "./watch-store.ts";

export interface OfferFlags extends RecoveryTargetFlags {
  readonly token: string;
  readonly port: string;
  readonly members?: string;
  readonly tlsCert?: string;
  readonly tlsCa?: string;
  readonly tlsOnly?: boolean;
  readonly lastZxid?: string;
  readonly newestOf?: string;
  readonly supersedes?: string;
  readonly ownOnly?: boolean;
  readonly allowEmpty?: boolean;
  readonly report?: string;
  readonly stallTimeout?: string;
  readonly namespace: string;
}

/** A history, and what its restore means for a new ensemble. */
type Choice = Pick<Offer, "archive" | "ends" | "firstId">;

/** Returns the history that the flags select; null if there may be none. @throws BackupError */
async function choose(
  store: ArchiveStore,
  flags: OfferFlags,
  target: RecoveryTarget,
  output: Output,
): Promise<Choice | null> {
  const { ensemble, namespace, newestOf, ownOnly, supersedes } = flags;
  // Nothing is inferred under the operator. Beside a zxid, a name is that of a directory.
  const resolve = (name: string | undefined) =>
    chooseEnsemble(store, target.kind === "zxid" ? name && exactNameOf(name) : name, output);
  if (newestOf === undefined) {
    const archive = await resolve(ensemble);
    const end = findKnownEnd(await openArchive(store, archive, { from: { kind: "latest" } }));
    return { archive, ends: { [archive]: formatHex(end) } };
  }
  const { describeBootstrap, findNewestOf } = await import("../../operator/index.ts");
  const home = `${namespace}/${newestOf}`;
  const found = await summariseHistories(store);
  const named = { archive: ensemble, supersedes: supersedes?.split(",") };
  const newest = findNewestOf(home, found, target, named);
  if (typeof newest === "string" || ownOnly !== true) {
    const archive = await resolve(newest ?? undefined);
    return { archive, ...describeBootstrap(home, found, archive, ensemble !== undefined) };
  }
  if (newest === null && flags.allowEmpty === true) return null;
  throw newest === null
    ? new BackupError("not-found", `The store has no archive of ${home}`)
    : new BackupError(
        "ambiguous",
        `An archive of unknown origin may be that of ${home}: set spec.archive`,
      );
}

/** What the pod needs to read its store. */
export interface Job {
  readonly store: ArchiveStore;
  readonly flags: OfferFlags;
  readonly target: RecoveryTarget;
  readonly lastZxid: bigint;
  readonly dataDir: string;
  readonly output: Output;
  readonly clock: CommandDeps["clock"];
  /** Collects the warnings of all readings. */
  readonly warnings: string[];
}

function watch<Result>(job: Job, work: (store: ArchiveStore) => Promise<Result>): Promise<Result> {
  return watchStore(job.store, job.output, work, job.flags.stallTimeout);
}

/** Reports a permanent failure to the operator, and throws it again. */
async function refuse(
  { store, flags }: Job,
  archive: string | null,
  error: unknown,
): Promise<never> {
  const { report, namespace } = flags;
  if (report !== undefined && isPermanent(error)) {
    const { writeSummary } = await import("./run-summary.ts");
    const isChoice = error instanceof BackupError && error.code === "ambiguous";
    const refusal = { archive, message: error.message, isChoice };
    await writeSummary(store, { report, namespace }, refusal);
  }
  throw error;
}

/** Restores what the flags select. Returns `last` if the store is still as that has seen it. */
export async function readStore(job: Job, last?: Reading): Promise<Reading> {
  const { store, flags, target, output, dataDir, clock, lastZxid } = job;
  const choice = await watch(job, (watched) => choose(watched, flags, target, output)).catch(
    (error: unknown) => refuse(job, null, error),
  );
  if (choice === null) return "empty";
  const { archive: ensemble } = choice;
  if (last !== undefined) {
    const { archive, ends } = last === "empty" ? {} : last.offer;
    if (archive === ensemble && isDeepStrictEqual(choice.ends, ends)) return last;
    output.remark("The store has changed since it was read: reading it again");
    await rm(path.join(dataDir, VERSION_FOLDER), { recursive: true, force: true });
  }
  const readOnce = () => watch(job, (watched) => readForRestore(watched, ensemble, target));
  const onWait = () => output.remark("The archive has not reached the recovery target yet");
  let footprintBytes = 0;
  const read = async (): ReturnType<typeof readForRestore> => {
    const input = await awaitTarget({ store, ensemble, target }, { clock, onWait }, readOnce).catch(
      (error: unknown) => refuse(job, ensemble, error),
    );
    ({ footprintBytes } = input.tree);
    return input;
  };
  const restoring = restore({ read, dataDir, logger: printingLogger(output), clock, lastZxid });
  const restored = await output.progress.during("Restoring", restoring);
  job.warnings.push(...restored.warnings);
  for (const warning of restored.warnings) output.remark(`warning: ${warning}`);
  // The history may have grown since it was chosen.
  const isLater = restored.zxid > BigInt(choice.ends?.[ensemble] ?? 0);
  const ends = { ...choice.ends, ...(isLater && { [ensemble]: formatHex(restored.zxid) }) };
  return describeOffer({ dataDir, restored, footprintBytes, ...choice, ends });
}
