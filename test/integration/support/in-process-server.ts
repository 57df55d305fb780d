/** A server inside the test's own process: a quorum of one with the settings that a test adds. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { nullLogger, type Logger } from "../../../src/base/index.ts";
import { loadServerConfig } from "../../../src/config/index.ts";
import { startServer } from "../../../src/server/index.ts";
import type { RunningServer } from "../../../src/server/start-server.ts";
import { systemTimers } from "../../../src/system/timers.ts";
import { watched } from "../../support/secrets/log-watch.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";

/** Starts a server and returns its client port; the server stops at the end of the test. */
export async function startLeader(settings: string, logger: Logger = nullLogger): Promise<number> {
  return (await startInProcess(settings, logger)).server.clientPort;
}

/**
 * Starts a server; returns it with its configuration file. It stops at the end of the test.
 *
 * @param settings lines of that file, and system properties as `-Dkey=value`.
 */
export async function startInProcess(
  settings: string,
  logger: Logger = nullLogger,
): Promise<{ readonly file: string; readonly server: RunningServer }> {
  const folder = temporaryFolder();
  mkdirSync(join(folder, "data"));
  writeFileSync(join(folder, "data", "myid"), "1\n");
  // It votes even if the settings name other voters, which a test only plays.
  if (!settings.includes("ensemble.bootstrap=explicit"))
    writeFileSync(join(folder, "data", "initialize"), "");
  const flag = /^-D(.+?)=(.*)$/gmu;
  const properties = Array.from(settings.matchAll(flag), ([, key = "", value = ""]) => ({
    key,
    value,
    line: 0,
    origin: "flags",
  }));
  const file = join(folder, "zoo.cfg");
  writeFileSync(
    file,
    `dataDir=${join(folder, "data")}
tickTime=1000
initLimit=5
syncLimit=2
standaloneEnabled=false
server.1=127.0.0.1:0:0
clientPort=0
clientPortAddress=127.0.0.1
${settings.replaceAll(flag, "")}
`,
  );
  const server = await startServer({
    config: loadServerConfig(file, { properties }),
    logger: watched(logger),
    clock: systemTimers,
  });
  onTestFinished(() => server.stop());
  return { file, server };
}
