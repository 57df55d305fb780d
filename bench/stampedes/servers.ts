/** New servers that start with a given tree, and log their long turns. */
import { mkdtempSync, rmSync } from "node:fs";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { writeFolder } from "../../src/backup/restore/write-folder.ts";
import { nullLogger } from "../../src/base/index.ts";
import type { DataTree } from "../../src/tree/index.ts";
import { plainVolume } from "../../src/wire/index.ts";
import type { ZooCfg } from "../../test/support/ensemble/member-layout.ts";
import { TestEnsemble } from "../../test/support/ensemble/test-ensemble.ts";
import type { BuiltPackage } from "../built-package.ts";
import { MANY_SESSIONS } from "../loads/sessions.ts";

export interface Setup {
  readonly count: number;
  readonly tree: DataTree;
  readonly config: ZooCfg;
  /** System properties. */
  readonly properties: Readonly<Record<string, number | boolean>>;
  /** Undefined for ZooKeeper. */
  readonly built: BuiltPackage | undefined;
  readonly folder: string;
}

export const LIMIT_MS = 300_000;
const TURN_LOG = new URL("turn-log.ts", import.meta.url).href;
/** A server logs a turn after its end. */
const LOG_DELAY_MS = 50;

export async function withServers<Result>(
  setup: Setup,
  use: (ensemble: TestEnsemble) => Promise<Result>,
): Promise<Result> {
  const baseFolder = mkdtempSync(path.join(setup.folder, "stampede-"));
  const ensemble = await layOut(setup, baseFolder);
  try {
    await ensemble.start(setup.built === undefined ? "apache" : "ensemble");
    return await use(ensemble);
  } finally {
    await ensemble.dispose();
    rmSync(baseFolder, { recursive: true });
  }
}

/** Returns the processor time of the longest turn since then; 0 if none was long. */
export async function longestTurnMs(ensemble: TestEnsemble, fromMs: number): Promise<number> {
  await sleep(LOG_DELAY_MS);
  return ensemble.ids
    .filter((id) => ensemble.isRunning(id))
    .flatMap((id) => ensemble.log(id))
    .filter(({ atMs }) => Number(atMs) > fromMs)
    .reduce((longestMs, record) => Math.max(longestMs, Number(record["turnMs"])), 0);
}

async function layOut(setup: Setup, baseFolder: string): Promise<TestEnsemble> {
  const { built, tree } = setup;
  const properties = Object.entries(setup.properties).map((it) => `-D${it.join("=")}`);
  const config = { ...MANY_SESSIONS, "4lw.commands.whitelist": "*", ...setup.config };
  const ensemble = await TestEnsemble.layOut(setup.count, config, {
    baseFolder,
    defaults: {},
    timeoutMs: LIMIT_MS,
    jvmFlags: built === undefined ? ["-Xmx2g", ...properties] : properties,
    nodeFlags: [...(built?.nodeFlags ?? []), "--import", TURN_LOG],
    argsOf: ({ zooCfgPath }) => [built?.entryPoint ?? "", "server", zooCfgPath],
  });
  const start = { currentEpoch: 1, acceptedEpoch: 1, volume: plainVolume };
  for (const { dataFolder } of ensemble.members) {
    await writeFolder(tree, dataFolder, { logger: nullLogger, start });
  }
  return ensemble;
}
