/**
 * One server of `startEnsemble`. It is the server of `ensemble server` without the parser of
 * commands and the logging library, which take nearly half of that command's start.
 */
import { inspect } from "node:util";
import { hideSecrets, type LogFields, type Logger } from "../base/index.ts";
import { loadAsItsServer, type ServerConfig } from "../config/index.ts";
import type { RunningServer } from "../server/index.ts";
import { systemTimers } from "../system/index.ts";
import { hideExperimentalWarnings } from "../system/process/index.ts";
import { answerCall, removeFolder } from "../testing/supervisor/index.ts";
import type { Call, ServerCalls } from "../testing/supervisor/index.ts";

let server: RunningServer | undefined;

function createLogger(bound: LogFields): Logger {
  const log = (level: string) => (message: string, fields?: LogFields) => {
    const values = inspect({ ...bound, ...fields }, { breakLength: Infinity });
    console.error(hideSecrets(`${new Date().toISOString()} ${level} ${message} ${values}`));
  };
  return {
    debug: () => undefined,
    info: log("INFO"),
    warn: log("WARN"),
    error: log("ERROR"),
    child: (fields) => createLogger({ ...bound, ...fields }),
  };
}

const calls: ServerCalls = {
  async start({ folder, configFile, properties }) {
    // Only a supervisor that was killed leaves its servers behind.
    const leave = (): never => {
      removeFolder(folder);
      process.exit(1);
    };
    process.on("disconnect", leave);
    if (!process.connected) leave();
    const logger = createLogger({});
    const launch = { env: {}, D: properties, isManaged: false };
    const readConfig = (): ServerConfig => loadAsItsServer(configFile, launch);
    const config = readConfig();
    for (const { code, message: warning } of config.warnings) {
      // A test would run with another value than it has asked for.
      if (code === "odd_value") throw new Error(warning);
      logger.warn("Configuration", { warning, code });
    }
    const { startServer } = await import("../server/index.ts");
    server = await startServer({ config, logger, readConfig, clock: systemTimers });
    server.done.catch((error: unknown) => {
      logger.error("Stopped by an error", { error });
      process.exit(1);
    });
  },
  async endSession(session) {
    await server?.endSession(BigInt.asIntN(64, BigInt(session)));
  },
};

hideExperimentalWarnings();
process.on("message", (call: Call) => {
  // The callback swallows the send error if the supervisor has exited.
  void answerCall(calls, call).then((reply) => process.send?.(reply, () => undefined));
});
