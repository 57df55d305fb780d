/**
 * `ensemble backup offer`: restores into a temporary directory, and serves the result to the
 * ensemble's members until stopped. The operator runs this command.
 */
import { mkdtemp, rm } from "node:fs/promises";
import path from "node:path";
import {
  BackupError,
  awaitTarget,
  isPermanent,
  offerRestored,
  portOf,
  readForRestore,
  restore,
  summariseHistories,
  type ArchiveStore,
  type RecoveryTarget,
} from "../../backup/index.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output } from "../shared/output/output.ts";
import { printingLogger } from "../shared/printing-logger.ts";
import { chooseEnsemble } from "./choose-ensemble.ts";
import { awaitCredentials, openArchiveStore } from "./open-archive-store.ts";
import { readPort, readZxid } from "../shared/option-values.ts";
import { readTarget, type RecoveryTargetFlags } from "./read-target.ts";
import { watchStore } from "./watch-store.ts";

export interface OfferFlags extends RecoveryTargetFlags {
  readonly token: string;
  readonly port: string;
  readonly lastZxid?: string;
  readonly newestOf?: string;
  readonly supersedes?: string;
  readonly ownOnly?: boolean;
  readonly report?: string;
  readonly stallTimeout?: string;
  readonly namespace: string;
}

class NoOwnArchiveError extends BackupError {}

/** Returns the history that the flags select; undefined for the only one. @throws BackupError */
async function findWanted(
  store: ArchiveStore,
  { ensemble, namespace, newestOf, ownOnly, supersedes }: OfferFlags,
  target: RecoveryTarget,
): Promise<string | undefined> {
  if (newestOf === undefined) return ensemble;
  const { findNewestOf } = await import("../../operator/index.ts");
  const home = `${namespace}/${newestOf}`;
  const choice = { archive: ensemble, supersedes: supersedes?.split(",") };
  const newest = findNewestOf(home, await summariseHistories(store), target, choice);
  if (typeof newest === "string" || ownOnly !== true) return newest ?? undefined;
  throw newest === null
    ? new NoOwnArchiveError("not-found", `The store has no archive of ${home}`)
    : new BackupError(
        "ambiguous",
        `An archive of unknown origin may be that of ${home}: set spec.archive`,
      );
}

/** Resolves after a requested stop. */
export async function runOffer(
  archive: string,
  folder: string,
  flags: OfferFlags,
  deps: CommandDeps,
): Promise<void> {
  const output = new Output(flags, deps);
  const stopped = Promise.withResolvers<undefined>();
  deps.onStopSignal(() => stopped.resolve(undefined));
  const port = readPort("--port", flags.port);
  const target = readTarget(flags, deps.clock);
  const stop = new AbortController();
  void stopped.promise.then(() => stop.abort());
  const store = await openArchiveStore(archive, flags, output, { signal: stop.signal });
  const refuse = (ensemble: string | null) => async (error: unknown) => {
    const { report, namespace } = flags;
    if (report !== undefined && isPermanent(error)) {
      const { writeSummary } = await import("./run-summary.ts");
      const isAbsent = error instanceof NoOwnArchiveError;
      const isChoice = error instanceof BackupError && error.code === "ambiguous";
      const refusal = { archive: ensemble, message: error.message, isAbsent, isChoice };
      await writeSummary(store, { report, namespace }, refusal);
    }
    throw error;
  };
  const watch = <Result>(work: (watched: ArchiveStore) => Promise<Result>): Promise<Result> =>
    watchStore(store, output, work, flags.stallTimeout);
  await watch(() => awaitCredentials(store, stop.signal));
  const wanted = await watch((watched) => findWanted(watched, flags, target)).catch(refuse(null));
  // Reject an ambiguous name: under the operator, nobody sees a warning before data is replaced.
  const choice = chooseEnsemble(store, wanted, output, { isStrict: target.kind !== "zxid" });
  const ensemble = await watch(() => choice).catch(refuse(null));
  const lastZxid = flags.lastZxid === undefined ? 0n : readZxid("--last-zxid", flags.lastZxid);
  const dataDir = await mkdtemp(path.join(folder, "restored-"));
  try {
    const logger = printingLogger(output);
    const { clock } = deps;
    const readOnce = () => watch((watched) => readForRestore(watched, ensemble, target));
    const onWait = () => output.remark("The archive has not reached the recovery target yet");
    let footprintBytes = 0;
    const read = async (): ReturnType<typeof readForRestore> => {
      const input = await awaitTarget(
        { store, ensemble, target },
        { clock, onWait },
        readOnce,
      ).catch(refuse(ensemble));
      ({ footprintBytes } = input.tree);
      return input;
    };
    const restoring = restore({ read, dataDir, logger, clock, lastZxid });
    const restored = await output.progress.during("Restoring", restoring);
    const { nodeCount, warnings } = restored;
    for (const warning of warnings) output.remark(`warning: ${warning}`);
    const server = await offerRestored({
      dataDir,
      restored,
      footprintBytes,
      archive: ensemble,
      token: flags.token,
      port,
    });
    output.result({ ensemble, nodeCount, port: portOf(server), warnings }, (offer) => [
      `Offering ${offer.nodeCount} nodes of ${ensemble} at port ${offer.port}`,
    ]);
    await stopped.promise;
    server.close();
    server.closeAllConnections();
  } finally {
    await rm(dataDir, { recursive: true, force: true });
  }
}
