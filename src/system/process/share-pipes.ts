/** Replaces the standard streams that are pipes or sockets by ones that leave their flags alone. */
import { fstatSync } from "node:fs";
import type { Readable } from "node:stream";
import { PipeInput } from "./pipe-input.ts";
import { PipeOutput } from "./pipe-output.ts";

/** How long an exiting process waits for the reader of its last lines. */
const DRAIN_MS_MAX = 1000;

export interface SharedPipes {
  /** Declares that the process has clients or a session to keep. A handler of SIGTERM does too. */
  readonly neverBlock: () => void;
  /** Discards standard input, and calls the handler at its end. */
  readonly onStdinEnd: (handler: () => void) => void;
}

/** Must run before anything reads `process.stdout` and its kin, because Node.js opens them then. */
export function sharePipes(): SharedPipes {
  const nodeStdin = Object.getOwnPropertyDescriptor(process, "stdin");
  let mayBlock = true;
  // Windows has no `O_NONBLOCK`.
  if (process.platform !== "win32")
    replaceStreams(() => mayBlock && process.listenerCount("SIGTERM") === 0);
  return {
    neverBlock: () => (mayBlock = false),
    // No other reader can use that pipe, and Node's own stream takes no thread from a server.
    onStdinEnd: (handler) => {
      const stdin = nodeStdin?.get?.() as Readable;
      stdin.once("close", handler).resume();
    },
  };
}

function replaceStreams(mayBlock: () => boolean): void {
  const [inPipe, outPipe, errorPipe] = [0, 1, 2].map(pipeOf);
  const stdin = inPipe === undefined ? undefined : new PipeInput(0);
  const stdout = outPipe === undefined ? undefined : new PipeOutput(1, mayBlock);
  const ownStderr = errorPipe === undefined ? undefined : new PipeOutput(2, mayBlock);
  // One queue keeps the order of the two on one pipe.
  const stderr = errorPipe === outPipe ? stdout : ownStderr;
  for (const [name, value] of Object.entries({ stdin, stdout, stderr })) {
    if (value !== undefined) Object.defineProperty(process, name, { value });
  }
  process.on("exit", (code) => {
    for (const output of [stderr, stdout]) output?.waitForThread();
    const endMs = performance.now() + DRAIN_MS_MAX;
    const isStalled = [stderr, stdout].map((output) => output?.drainUntil(endMs)).includes(false);
    if (isStalled || stdin?.isReading === true) exitWithoutThreads(code);
  });
}

/** Returns the identity of a pipe or socket. */
function pipeOf(descriptor: number): string | undefined {
  const stat = fstatSync(descriptor, { bigint: true });
  if (!stat.isFIFO() && !stat.isSocket()) return undefined;
  // Some systems give sockets no inode.
  return stat.ino === 0n ? String(descriptor) : `${stat.dev}:${stat.ino}`;
}

/** Node's exit waits for all threads, also for one that is blocked for good. An exec ends them. */
function exitWithoutThreads(code: number): void {
  // A failed exec aborts the process, and an image may have no other program than Node.js.
  const { execPath, env } = process;
  const words = [execPath, "--eval", `process.exit(${code})`];
  process.execve?.(execPath, words, { ...env, NODE_OPTIONS: "" });
}
