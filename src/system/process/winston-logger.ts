/**
 * The `Logger` of real processes, based on winston. Records on a terminal have a format for people.
 * Records in a file, or on a standard error that is not a terminal, are JSON lines: `time`,
 * `level`, `message`, then the fields. Files are limited in size and number. 64-bit numbers are
 * written in hexadecimal, as ZooKeeper writes its ids; errors with their code, cause and stack.
 */
import { Writable } from "node:stream";
import { setTimeout as delay } from "node:timers/promises";
import { createLogger, format, transports } from "winston";
import type { Logger as WinstonLogger, LoggerOptions as WinstonOptions } from "winston";
import { hideSecrets, messageOf, type LogFields, type Logger } from "../../base/index.ts";
import { RotatingFile } from "../files/rotating-file.ts";
import { StreamLog } from "./stream-log.ts";

/** The destination and level of the log. */
export interface LoggerOptions {
  /** A file for JSON lines; null for standard error. */
  readonly file: string | null;
  /** The least severe level that is written: debug, info, warn or error. */
  readonly level: string;
  /** Whether standard error is a terminal. */
  readonly isTerminal: boolean;
}

/** A logger that owns a file or stream. */
export interface ClosableLogger extends Logger {
  /** Resolves when all records that can be written are written. Later records are dropped. */
  close(): Promise<void>;
}

const ROTATION = { fileBytesMax: 20 * 1024 * 1024, oldFilesMax: 4 };
const CLOSE_MS_MAX = 2000;

export function createWinstonLogger(options: LoggerOptions): ClosableLogger {
  const { file, level, isTerminal } = options;
  const report = (problem: string, { error }: LogFields): void => {
    const reason = error === undefined ? "" : `: ${messageOf(error)}`;
    // After `close`, the last line on standard error says why the process exits.
    if (winston.writable) process.stderr.write(`The log ${problem}${reason}\n`);
  };
  const sink = file === null ? null : new RotatingFile({ file, ...ROTATION, report });
  const winston = createLogger({
    level,
    format: file === null && isTerminal ? humanFormat() : jsonFormat(),
    transports: transportTo(sink ?? new StreamLog(process.stderr)),
  });
  winston.on("error", (error) => report("cannot be written", { error }));
  const finish = async (): Promise<void> => {
    await new Promise((resolve) => winston.once("finish", resolve).end());
    await sink?.close();
  };
  // A log file on a stalled disk never finishes.
  return { ...adapt(winston, {}), close: () => Promise.race([finish(), delay(CLOSE_MS_MAX)]) };
}

/* oxlint-disable typescript/no-unsafe-class-instance-assignment -- winston declares what
   its constructors create as interfaces, not as the class that it asks for */
function transportTo(sink: RotatingFile | StreamLog): NonNullable<WinstonOptions["transports"]> {
  const write = (line: string, _encoding: string, done: () => void): void => {
    sink.write(line);
    done();
  };
  return new transports.Stream({ stream: new Writable({ decodeStrings: false, write }) });
}
/* oxlint-enable typescript/no-unsafe-class-instance-assignment */

function adapt(winston: WinstonLogger, bound: LogFields): Logger {
  // Keeps the fields apart from winston's own properties, which they could otherwise replace.
  const log = (level: string, message: string, fields?: LogFields): void => {
    if (!winston.writable) return;
    winston.log({ level, message, fields: { ...bound, ...fields } });
  };
  return {
    debug: (message, fields) => log("debug", message, fields),
    info: (message, fields) => log("info", message, fields),
    warn: (message, fields) => log("warn", message, fields),
    error: (message, fields) => log("error", message, fields),
    child: (fields) => adapt(winston, { ...bound, ...fields }),
  };
}

function jsonFormat(): ReturnType<typeof format.printf> {
  return format.printf(({ level, message, fields }) => {
    const own = { time: new Date().toISOString(), level, message };
    // `own` comes first for the reader, and again last so that no field can replace its values.
    return toJson({ ...own, ...fieldsOf(fields), ...own }) ?? toJson(own) ?? "";
  });
}

function humanFormat(): ReturnType<typeof format.printf> {
  return format.printf(({ level, message, fields }) => {
    const time = new Date().toISOString().slice(11, 23);
    const pairs = Object.entries(fieldsOf(fields)).map(([key, value]) => {
      const text = toJson(value) ?? typeof value;
      return ` ${key}=${text.replace(/^"([^"\\\s]*)"$/u, "$1")}`;
    });
    return `${time} ${level.toUpperCase().padEnd(5)} ${String(message)}${pairs.join("")}`;
  });
}

function fieldsOf(fields: unknown): LogFields {
  return typeof fields === "object" && fields !== null ? { ...fields } : {};
}

/** Returns undefined for what JSON cannot express, such as a circular structure. */
function toJson(value: unknown): string | undefined {
  try {
    return JSON.stringify(value, replaceValue);
  } catch {
    return undefined;
  }
}

function replaceValue(_key: string, value: unknown): unknown {
  if (typeof value === "bigint") return `0x${BigInt.asUintN(64, value).toString(16)}`;
  if (typeof value === "string") return hideSecrets(value);
  if (!(value instanceof Error)) return value;
  const { name, message, stack, cause } = value;
  const code: unknown = "code" in value ? value.code : undefined;
  return { name, message, code, stack, cause };
}
