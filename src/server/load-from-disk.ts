/** Loads a server's state at startup, and updates its volume record. */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import type { Clock, Logger } from "../base/index.ts";
import type { ServerConfig } from "../config/index.ts";
import { Folder, nodeFiles, peekMembers } from "../storage/index.ts";
import type { Storage, StorageOptions } from "../storage/index.ts";
import { formatHex } from "../wire/index.ts";
import type { MemoryBudget } from "./memory/index.ts";
import type { ServerMetrics } from "./metrics/index.ts";
import { overrideCopiedMembers } from "./reconfig/find-members.ts";
import type { EnsembleView } from "./reconfig/index.ts";
import { beginsByItself, hasOtherVoters, historyBytesMax } from "./replica/create-peer.ts";
import { loadState, loadStateOrQuarantine, writeConfigNode } from "./replica/load-state.ts";
import type { LoadOptions } from "./replica/load-state.ts";
import { settleVolume, type FoundDisk } from "./replica/volume.ts";
import { warnOfKeptTtlNodes } from "./requests/ttl-node-warnings.ts";

interface LoadContext {
  readonly config: ServerConfig;
  readonly view: EnsembleView;
  readonly memberRecord?: FoundDisk["memberRecord"];
  readonly budget: MemoryBudget;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** ZooKeeper's name of the file that lets a server vote with its disk as it is, even empty. */
const INITIALISE_NAME = "initialize";

/** Only a server with other voters can get a lost log back. */
export async function lostLogRule(config: ServerConfig): Promise<StorageOptions["lostLog"]> {
  if (existsSync(resolve(config.dataDir, INITIALISE_NAME))) return "accept";
  return (await peekMembers(config)).hasOtherVoters ? "incomplete" : "refuse";
}

/** Loads the state from the disk. Also returns the options for loading it again later. */
export async function loadFromDisk(storage: Storage, metrics: ServerMetrics, context: LoadContext) {
  const { config, view, clock, logger } = context;
  const dataFolder = new Folder(nodeFiles, resolve(config.dataDir));
  const isInitial = existsSync(dataFolder.fileOf(INITIALISE_NAME));
  const load = loadOptions(context, isInitial);
  const othersHaveIt = hasOtherVoters(config);
  await storage.readSessionKey({ isSoleVoter: !othersHaveIt });
  let loaded = await loadStateOrQuarantine(storage, { ...load, othersHaveIt });
  if (!config.extendedTypesEnabled) warnOfKeptTtlNodes(loaded.tree, logger);
  metrics.loadMs.add(clock.monotonicMs() - metrics.startedAtMs);
  if (!loaded.isEmpty) metrics.loadedTxns.add(loaded.replayedCount);
  const mayBeginEmpty = load.mayBeginEmpty && !storage.isQuarantined;
  const found = { loaded, mayBeginEmpty, isInitial, memberRecord: context.memberRecord };
  const { volume, isTruncated } = await settleVolume(storage, config, found, logger);
  // The file is valid for one start only: if the disk is lost later, the server must not start
  // another ensemble. So it is removed durably, as soon as the record has its effect.
  if (isInitial) await dataFolder.removeInOrder([INITIALISE_NAME]);
  if (isInitial && !loaded.isEmpty) {
    logger.warn("The file 'initialize' accepts the data as it is, also if writes are missing", {
      lastZxid: formatHex(loaded.recovered.lastZxid),
    });
  }
  if (isTruncated) {
    const shownEpoch = loaded.recovered.acceptedEpoch;
    loaded = { ...(await loadState(storage, load)), shownEpoch };
  }
  if (await overrideCopiedMembers(storage, { view, file: config.file }, loaded.configText)) {
    logger.warn("Ignoring the members in the data: they share no address with the configuration");
    writeConfigNode(loaded.tree, load.activeConfig());
  }
  if (config.autopurgeEnabled) {
    // Removes old files that were there before this start; later, a purge follows each snapshot.
    storage.purge().catch((error: unknown) => {
      logger.warn("Failed to purge old snapshots and logs", { error });
    });
  }
  const mismatchSince = volume.wrongDigestZxid;
  return { load, loaded: { ...loaded, mismatchSince }, volume, sessionKey: storage.sessionKey };
}

function loadOptions(context: LoadContext, isInitial: boolean): LoadOptions {
  const { config, view, logger, budget } = context;
  const { replicated } = config;
  return {
    recentCount: config.commitLogCount,
    recentBytes: historyBytesMax(config, budget),
    activeConfig: () => (replicated ? view.active : null),
    mayBeginEmpty: !replicated || isInitial || beginsByItself(config),
    reads353: config.emulate353TtlNodes,
    logger,
  };
}
