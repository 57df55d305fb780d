/** Runs `ensemble restore`: writes the data directory of a new server, or replaces that of one. */
import { realpathSync } from "node:fs";
import path from "node:path";
import {
  isServerFolder,
  readForRestore,
  readServerForRestore,
  restore,
  restoreInto,
} from "../../backup/index.ts";
import type { BranchTarget, Restored, RestoreInput, RecoveryTarget } from "../../backup/index.ts";
import { EnsembleError, countOf, shellWord } from "../../base/index.ts";
import { loadAsItsServer, type ServerConfig } from "../../config/index.ts";
import { readKeyFile, readServerKeys, type DiskKeys } from "../../storage/index.ts";
import { pathExists } from "../../system/files/index.ts";
import { formatHex, participantsOf } from "../../wire/index.ts";
import { chooseEnsemble } from "../backup/choose-ensemble.ts";
import { describeRecoveryPoint, toShownPoint } from "../backup/recovery-point-text.ts";
import { openArchiveStore } from "../backup/open-archive-store.ts";
import { readTarget, type RecoveryTargetFlags } from "../backup/read-target.ts";
import { watchStore } from "../backup/watch-store.ts";
import { formatHistoryOptions, formatOption } from "../shared/history/format-options.ts";
import { confirm, consentOf, yesOrNo } from "../shared/confirm.ts";
import { formatSids, surveyOthers } from "../shared/other-members.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { formatJsonLine } from "../shared/output/json-line.ts";
import { Output } from "../shared/output/output.ts";
import { printingLogger } from "../shared/printing-logger.ts";
import { PortHold } from "./hold-ports.ts";

export interface RestoreFlags extends RecoveryTargetFlags {
  readonly into?: string;
  readonly D?: readonly string[];
  readonly yes?: boolean;
  readonly replaces?: readonly string[];
}

interface Run {
  readonly flags: RestoreFlags;
  readonly deps: CommandDeps;
  readonly output: Output;
  readonly target: RecoveryTarget;
  readonly signal: AbortSignal;
  /** The archive as the user has named it. */
  readonly archive: string;
  /** What is restored: the ensemble in the archive, once that is known. */
  source: string;
}

export async function runRestore(
  archive: string,
  dataDir: string | undefined,
  flags: RestoreFlags,
  deps: CommandDeps,
): Promise<void> {
  const stop = new AbortController();
  deps.onStopSignal(() =>
    stop.abort(new EnsembleError("refused", "Stopped: nothing was restored")),
  );
  const output = new Output(flags, deps);
  const target = readTarget(flags, deps.clock);
  const { signal } = stop;
  const run = { flags, deps, output, target, signal, archive, source: archive };
  if (dataDir !== undefined && flags.into === undefined) await runForFolder(run, dataDir);
  else if (dataDir === undefined && flags.into !== undefined) await runInto(run, flags.into);
  else throw new EnsembleError("usage", "Expected either a new dataDir or --into with a zoo.cfg");
}

async function runForFolder(run: Run, dataDir: string): Promise<void> {
  const keys = readKeyFile(run.flags.keyFile);
  const read = (): Promise<RestoreInput> => readSource(run, keys, run.flags.dataLogDir);
  const restoring = restore({ ...commonOptions(run), read, keys, dataDir });
  const done = await run.output.progress.during("Restoring", restoring);
  report(run, done, { dataDir }, [
    `To use it, stop all servers, and give each voter a copy of '${dataDir}/version-2'`,
  ]);
}

async function runInto(run: Run, file: string): Promise<void> {
  const { archive, flags, deps } = run;
  const config = loadAsItsServer(file, { env: deps.env, D: flags.D });
  const dataDir = path.resolve(config.dataDir);
  const dataLogDir = path.resolve(config.dataLogDir);
  const keys = readServerKeys(config.diskEncryption);
  const sourceKeys = flags.keyFile === undefined ? keys : readKeyFile(flags.keyFile);
  const role = roleOf(config);
  const ports = new PortHold();
  const found = { isUndo: false, isForeign: false, doOthersServe: false, warnings: [] as string[] };
  const isPlain =
    run.target.kind === "latest" && (flags.replaces ?? flags.dataLogDir) === undefined;
  const restoring = restoreInto({
    ...commonOptions(run),
    ...{ dataDir, dataLogDir, keys, role },
    request: formatJsonLine({ source: archive, ...run.target }),
    wantedAsItIs:
      isPlain && relativeToDataDir(config, path.dirname(archive)) === ""
        ? path.basename(archive)
        : null,
    read: async (replaced) => {
      if (replaced !== null && relativeToDataDir(config, archive) === "") {
        // The first run has moved the source.
        const logs = ownLogsOf(replaced, config);
        return {
          ...(await readSource({ ...run, archive: replaced }, sourceKeys, logs)),
          isUndo: false,
        };
      }
      const input = await readSource(
        run,
        sourceKeys,
        flags.dataLogDir ?? ownLogsOf(archive, config),
      );
      found.isUndo = input.isUndo;
      const risk = riskOfOtherEnsemble(config, input);
      found.isForeign = risk !== null;
      if (risk !== null) found.warnings.push(...(await acceptRisk(run, risk)));
      return input;
    },
    confirm: async () => {
      const risk = await riskOfServingVoters(config);
      if (risk === null) return;
      found.doOthersServe = true;
      found.warnings.push(...(await acceptRisk(run, risk)));
    },
    keepOthersOut: () => ports.take(config),
  }).finally(() => ports.release());
  const done = await run.output.progress.during("Restoring", restoring);
  const { aside, isPutBack } = done;
  const undo =
    aside === null ? null : `ensemble restore ${shellWord(aside)} --into ${shellWord(file)}`;
  const advice = [
    aside === null ? `'${dataDir}' had no data before` : `The previous data is in '${aside}'`,
  ];
  // To restore the others as well would lose what they serve, so no command for that is printed.
  if (found.doOthersServe) advice.push(adviseRejoin(file));
  else if (found.isForeign)
    advice.push(`If you want this data, each voter needs --zxid ${formatHex(done.zxid)} --yes`);
  else if (role === "voter") {
    advice.push(...adviseOtherVoters(run, file, found.isUndo ? null : done.zxid));
    if (aside !== null && relativeToDataDir(config, archive) === "")
      advice.push(`The source there is that voter's own dataDir, or a copy of '${aside}'`);
  }
  if (undo !== null) advice.push(`To undo it: ${undo}`);
  const warnings = [...found.warnings, ...done.warnings];
  const places = { dataDir, dataLogDir, aside, undo, isPutBack };
  report(run, { ...done, warnings }, places, isPutBack ? [PUT_BACK] : advice);
}

/** Returns the risk as a warning if no prompt has shown it. @throws EnsembleError */
async function acceptRisk({ flags, deps, output, signal }: Run, risk: string): Promise<string[]> {
  const consent = consentOf(flags, deps, signal);
  const request = yesOrNo(risk, "Restore this server anyway?");
  await output.progress.suspend(() => confirm(consent, request));
  return consent.isGiven ? [risk] : [];
}

const PUT_BACK =
  "This server has not served since its restore, so its original files were put back";

/** Returns null if no other voter may be serving. Observers may stay up during a restore. */
async function riskOfServingVoters(config: ServerConfig): Promise<string | null> {
  const others = await surveyOthers(config, participantsOf(config));
  const { serving = [], electing = [], silent = [] } = others;
  const active = [...serving, ...electing, ...silent];
  if (active.length === 0) return null;
  const state = active.length === serving.length ? "are" : "are running, and may be";
  return (
    `Other voters of ${config.file} ${state} in service: ${formatSids(active)}. ` +
    "One lost disk needs no restore: start its server with empty directories to sync from the " +
    "leader. A restored Ensemble server does not join until a majority has the restored data, " +
    "which then replaces their data. One restored ZooKeeper server can erase their writes"
  );
}

function riskOfOtherEnsemble(config: ServerConfig, { ensembleId }: RestoreInput): string | null {
  const { file, ensembleId: own } = config;
  if (own === null || [null, own].includes(ensembleId)) return null;
  return `This is the data of '${ensembleId}', but ${file} has ensemble.id=${own}`;
}

function adviseRejoin(file: string): string {
  const command = `ensemble rejoin ${shellWord(file)} --accept-data-loss`;
  return `To discard the restored data and sync from the other voters: ${command}`;
}

/**
 * The command names the zxid, because `--time 2h` or the latest state differs on each run.
 *
 * @param zxid null for an undo.
 */
function adviseOtherVoters({ archive, flags }: Run, file: string, zxid: bigint | null): string[] {
  const before = "Before you start any server, each other voter needs";
  if (zxid === null) return [`${before} the undo command that its own restore printed`];
  const words = [
    shellWord(archive),
    ...formatHistoryOptions(flags),
    ...formatOption("--zxid", formatHex(zxid)),
    ...(flags.force === true ? ["--force"] : []),
    ...(flags.snapshotOnly === true ? ["--snapshot-only"] : []),
    ...formatOption("--replaces", ...(flags.replaces ?? [])),
    ...formatOption("--into", file),
  ];
  return [`${before} the same recovery target:`, `  ensemble restore ${words.join(" ")}`];
}

function commonOptions({ flags, deps, output, signal }: Run) {
  const { replaces = [] } = flags;
  return { replaces, logger: printingLogger(output), clock: deps.clock, signal };
}

async function readSource(run: Run, keys: DiskKeys, logSource?: string): Promise<RestoreInput> {
  const { archive, flags, output, target } = run;
  const { snapshotOnly: isSnapshotOnly } = flags;
  if (await isServerFolder(archive)) {
    return readServerForRestore({ source: archive, logSource, target, keys, isSnapshotOnly });
  }
  const opened = await openArchiveStore(archive, flags, output, { signal: run.signal });
  return watchStore(opened, output, async (store) => {
    run.source = await chooseEnsemble(store, flags.ensemble, output, { target });
    return readForRestore(store, run.source, target);
  });
}

/** Returns the logs that belong to the server's own `dataDir`, or to a directory inside it. */
function ownLogsOf(source: string, config: ServerConfig): string | undefined {
  const place = relativeToDataDir(config, source);
  const logs = path.join(config.dataLogDir, place ?? "");
  return place !== null && pathExists(logs) ? logs : undefined;
}

/** Returns the path of `source` relative to `dataDir`; null if it is outside. */
function relativeToDataDir({ dataDir }: ServerConfig, source: string): string | null {
  if (!pathExists(source) || !pathExists(dataDir)) return null;
  const place = path.relative(realpathSync(dataDir), realpathSync(source));
  return place.startsWith("..") ? null : place;
}

function roleOf({ replicated, servers, myId }: ServerConfig): BranchTarget["role"] {
  if (!replicated) return "standalone";
  const voters = participantsOf({ servers });
  if (!voters.some(({ sid }) => sid === myId)) return "observer";
  return voters.length === 1 ? "sole-voter" : "voter";
}

function report(run: Run, done: Restored, places: object, advice: readonly string[]): void {
  const { source, output } = run;
  const { nodeCount, warnings } = done;
  for (const warning of warnings) output.remark(`warning: ${warning}`);
  output.result({ source, ...places, ...toShownPoint(done), nodeCount, warnings }, (result) => [
    `Restored ${source} to ${describeRecoveryPoint(result)}: ${countOf(nodeCount, "node")}`,
    ...advice,
  ]);
}
