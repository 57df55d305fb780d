/** The logger that a program may give to a client. */
import { nullLogger, type LogFields } from "../base/index.ts";

/** Receives the client's log records. `console` and winston loggers are compatible. */
export interface ClientLogger {
  debug(message: string, fields?: LogFields): void;
  info(message: string, fields?: LogFields): void;
  warn(message: string, fields?: LogFields): void;
  error(message: string, fields?: LogFields): void;
  /** The client does not use it. */
  child?(fields: LogFields): ClientLogger;
}

export const logLevels = ["debug", "info", "warn", "error"] as const;

export const silentLogger: ClientLogger = nullLogger;
