/** The flag `--file`: a node's data comes from a file or goes into one, byte for byte. */
import { writeFile } from "node:fs/promises";
import { formatCount, EnsembleError } from "../../base/index.ts";
import { ZkError } from "../../client/index.ts";
import { FileError, PRIVATE_FILE_MODE, readUserBytes } from "../../system/files/index.ts";
import { readStream } from "../../system/index.ts";
import { DEFAULT_JUTE_MAX_BYTES, TXN_BYTES_MAX } from "../../wire/index.ts";
import type { ShellFlag } from "./shell-command.ts";
import type { ShellContext } from "./shell-context.ts";

/** Data that servers may refuse with their default settings. */
const LARGE_BYTES = DEFAULT_JUTE_MAX_BYTES - 1000;

export const fromFileFlag: ShellFlag = {
  name: "--file",
  value: "file",
  text: "take the data from a file, byte for byte; '-' is standard input",
};

/** @throws FileError; EnsembleError `usage` if standard input has the shell's commands. */
export async function readData({ deps, isSingle }: ShellContext, file: string): Promise<Buffer> {
  if (file !== "-") return readUserBytes(file, TXN_BYTES_MAX);
  if (!isSingle) {
    throw new EnsembleError("usage", "Cannot read data from standard input: it supplies commands");
  }
  return readStream(deps.stdin, TXN_BYTES_MAX, "it").catch((error: unknown) => {
    throw FileError.from(error, "read", "standard input");
  });
}

/** @throws FileError */
export async function writeData(context: ShellContext, file: string, data: Buffer): Promise<void> {
  if (file === "-") {
    context.printData(data);
    return;
  }
  // Nodes often hold secrets.
  await writeFile(file, data, { mode: PRIVATE_FILE_MODE }).catch((error: unknown) => {
    throw FileError.from(error, "write", file);
  });
}

/** Waits for a write. Servers answer too much data by closing the connection; this explains it. */
export async function explainingSize<Result>(
  data: Buffer | string | null,
  write: Promise<Result>,
): Promise<Result> {
  try {
    return await write;
  } catch (error) {
    const bytes = Buffer.byteLength(data ?? "");
    const isLost = error instanceof ZkError && error.code === "connectionLoss";
    if (!isLost || bytes < LARGE_BYTES) throw error;
    const reason = `${formatCount(bytes)} bytes may be more than the servers' jute.maxbuffer`;
    throw new EnsembleError("refused", `${error.message}; ${reason}`, { cause: error });
  }
}
