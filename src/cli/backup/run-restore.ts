/** Runs `ensemble restore`: writes the data folder of a new server. */
import {
  BackupError,
  isServerFolder,
  openStore,
  restore,
  restoreServer,
} from "../../backup/index.ts";
import type { Restored, StoreKeys, Target } from "../../backup/index.ts";
import { readKeyFile } from "../../storage/index.ts";
import { printingLogger } from "../printing-logger.ts";
import type { BackupDeps } from "./backup-deps.ts";
import { chooseEnsemble } from "./choose-ensemble.ts";
import { describeMoment } from "./run-list.ts";
import { withProgress } from "./with-progress.ts";
import type { ProgressFlags } from "./with-progress.ts";

export interface RestoreFlags extends StoreKeys, ProgressFlags {
  readonly time?: string;
  readonly zxid?: string;
  readonly before?: string;
  readonly ensemble?: string;
  /** Only for a server's own files. */
  readonly dataLogDir?: string;
  readonly keyFile?: string;
}

export async function runRestore(
  archive: string,
  dataDir: string,
  flags: RestoreFlags,
  deps: BackupDeps,
): Promise<void> {
  const { print, clock } = deps;
  const target = readTarget(flags);
  const keys = readKeyFile(flags.keyFile);
  if (await isServerFolder(archive)) {
    const logSource = flags.dataLogDir ?? archive;
    const logger = printingLogger(print);
    const options = { source: archive, logSource, target, dataDir, nowMs: clock.wallMs(), logger };
    report(archive, dataDir, await restoreServer({ ...options, keys }), print);
    return;
  }
  await withProgress(await openStore(archive, flags), flags, deps, async (store, printApart) => {
    const ensemble = await chooseEnsemble(store, flags.ensemble);
    const logger = printingLogger(printApart);
    const done = await restore({ store, ensemble, target, dataDir, logger, keys });
    report(ensemble, dataDir, done, printApart);
  });
}

function report(
  source: string,
  dataDir: string,
  done: Restored,
  print: (line: string) => void,
): void {
  print(`Restored ${source} to ${describeMoment(done)}: ${done.nodeCount} nodes`);
  print(`Copy '${dataDir}/version-2' to every voter before you start the first one`);
}

export function readTarget({ time, zxid, before }: RestoreFlags): Target {
  const given = [time, zxid, before].filter((text) => text !== undefined);
  if (given.length > 1) {
    throw new BackupError("usage", "Expected only one of --time, --zxid and --before");
  }
  if (zxid !== undefined) return { kind: "zxid", zxid: readZxid("--zxid", zxid) };
  if (before !== undefined) return { kind: "before", zxid: readZxid("--before", before) };
  if (time === undefined) return { kind: "latest" };
  const timeMs = /^\d{4}-\d\d-\d\dT.*(Z|[+-]\d\d:\d\d)$/u.test(time)
    ? Date.parse(time)
    : Number.NaN;
  if (!Number.isNaN(timeMs)) return { kind: "time", timeMs };
  throw new BackupError(
    "usage",
    `--time is '${time}': expected a time with its zone, such as 2026-12-18T14:00Z`,
  );
}

export function readZxid(option: string, text: string): bigint {
  if (/^0x[0-9a-f]{1,16}$/iu.test(text)) return BigInt(text);
  throw new BackupError("usage", `${option} is '${text}': expected a zxid such as 0x100000001`);
}
