/**
 * Finds out who uses a port of this machine, as far as Linux shows it. The user is a program that
 * listens, or a connection that a program opened from this port, which remains for a minute after
 * its end. Other systems show nothing, and do not hold a port back for a connection.
 */
import { readdirSync, readlinkSync } from "node:fs";
import { basename } from "node:path";
import { readTextIfExists } from "../files/index.ts";

export interface PortUser {
  /** Whether nobody listens there, so that the port becomes free when a connection is gone. */
  readonly isTransient: boolean;
  /** The program and its process id; null if that is not known. */
  readonly program: string | null;
}

const TABLES = ["/proc/net/tcp", "/proc/net/tcp6"];
/** Addresses whose sockets block a port on 127.0.0.1, in the format of the tables. */
const CONFLICTING_ADDRESS = /^(?:0100007F|0{8}|0{32}|0{16}FFFF00000100007F)$/u;
const LISTENING = "0A";

interface Row {
  readonly isListening: boolean;
  readonly inode: string;
}

/** Finds out who uses `port` on 127.0.0.1; returns null if no user is found. */
export function findPortUser(port: number): PortUser | null {
  const rows = TABLES.flatMap((table) => readRows(table, port));
  const listener = rows.find(({ isListening }) => isListening);
  const [row] = listener === undefined ? rows : [listener];
  if (row === undefined) return null;
  return { isTransient: listener === undefined, program: findProgram(row.inode) };
}

/**
 * Reads the rows of a port. Columns: number, local address, remote address, state, …, and the inode
 * as the tenth.
 */
function readRows(table: string, port: number): Row[] {
  const lines = (readTextIfExists(table) ?? "").split("\n").slice(1);
  return lines.flatMap((line) => {
    const columns = line.trim().split(/\s+/u);
    const [address = "", localPort = ""] = (columns[1] ?? "").split(":");
    if (Number.parseInt(localPort, 16) !== port || !CONFLICTING_ADDRESS.test(address)) return [];
    return [{ isListening: columns[3] === LISTENING, inode: columns[9] ?? "0" }];
  });
}

/** Searches the open files of all processes, except those of other users. */
function findProgram(inode: string): string | null {
  // A connection that has ended belongs to no process.
  if (inode === "0") return null;
  const pids = readNames("/proc").filter((name) => /^\d+$/u.test(name));
  const pid = pids.find((one) => {
    const files = readNames(`/proc/${one}/fd`);
    return files.some((file) => readLink(`/proc/${one}/fd/${file}`) === `socket:[${inode}]`);
  });
  if (pid === undefined) return null;
  const [program = ""] = readProc(`${pid}/cmdline`).split("\0");
  return `${program === "" ? "a program" : basename(program)} (process ${pid})`;
}

/** Returns an empty text for a process that has just ended. */
function readProc(name: string): string {
  try {
    return readTextIfExists(`/proc/${name}`) ?? "";
  } catch {
    return "";
  }
}

function readNames(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch {
    // The process has ended, or belongs to another user.
    return [];
  }
}

function readLink(file: string): string | null {
  try {
    return readlinkSync(file);
  } catch {
    return null;
  }
}
