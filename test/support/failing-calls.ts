/**
 * Intercepts the `node:fs` calls below one real directory, for code that needs more than `FileOps`
 * and the simulated disk offer: hard links, modes, streams and kernel locks. To keep a sweep fast,
 * most calls skip the thread pool, and fsync does nothing.
 */
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { expect } from "vitest";
import { systemError } from "./memory-files.ts";

type Call = (...args: unknown[]) => unknown;
type Calls = Record<string, Call | undefined>;

/** Gets each call as "rename /path/below/root", and its number from 1. True fails it with EIO. */
export type FailsCall = (call: string, number: number) => boolean;

const NAMES = [
  ...["access", "chmod", "close", "fdatasync", "fstat", "fsync", "ftruncate", "lchown", "link"],
  ...["mkdir", "mkdtemp", "open", "opendir", "read", "readFile", "readdir", "realpath"],
  ...["rename", "rm", "rmdir", "stat", "unlink", "utimes", "write", "writeFile"],
];
const OF_HANDLE = ["chmod", "chown", "read", "stat", "write", "writeFile"];

class Interceptor {
  readonly calls: string[] = [];
  readonly open = new Map<unknown, string>();
  readonly #root: string;
  readonly #fails: FailsCall;
  readonly #undo: (() => void)[] = [];
  /** Node implements some calls with others. */
  #isPaused = false;

  constructor(root: string, fails: FailsCall) {
    [this.#root, this.#fails] = [root, fails];
    const { open } = fs.promises;
    for (const name of NAMES) {
      const real = (fs as unknown as Calls)[`${name}Sync`]!;
      const run: Call = (...args) => this.#run(name, real, args);
      const promised = (...args: unknown[]) => Promise.resolve().then(() => run(...args));
      this.#replace(fs, `${name}Sync`, run);
      if (name !== "open") this.#replace(fs.promises, name, promised);
      this.#replace(fs, name, (...args) => {
        const done = args.pop() as Call;
        promised(...args).then((result) => done(null, result, args[1]), done);
      });
    }
    this.#replace(fs.promises, "open", async (...args) => {
      this.#check("open", args[0]);
      return this.#watch(await open(...(args as [string])), String(args[0]));
    });
    syncBuiltinESMExports();
  }

  close(): void {
    this.#isPaused = true;
    for (const undo of this.#undo) undo();
    syncBuiltinESMExports();
  }

  #replace(module: object, name: string, replacement: Call): void {
    const calls = module as Calls;
    const real = calls[name];
    if (real === undefined) return;
    calls[name] = (...args) => {
      const isOurs = this.open.has(args[0]) || String(args[0]).startsWith(this.#root);
      return (isOurs && !this.#isPaused ? replacement : real)(...args);
    };
    Object.assign(calls[name], real);
    this.#undo.push(() => (calls[name] = real));
  }

  #check(name: string, target: unknown): void {
    const file = this.open.get(target) ?? String(target);
    const call = `${name} ${file.slice(this.#root.length)}`;
    if (name === "close") this.open.delete(target);
    if (this.#fails(call, this.calls.push(call))) throw systemError("EIO", file);
  }

  #run(name: string, real: Call, args: unknown[]): unknown {
    this.#isPaused = true;
    try {
      // A failed close releases its descriptor too.
      if (name === "close") real(...args);
      this.#check(name, args[0]);
      const result = name === "close" || name.endsWith("sync") ? undefined : real(...args);
      if (name === "open") this.open.set(result, String(args[0]));
      return result;
    } finally {
      this.#isPaused = false;
    }
  }

  #watch(handle: fs.promises.FileHandle, file: string): object {
    const { fd } = handle;
    const calls = handle as unknown as Calls;
    this.open.set(fd, file);
    for (const name of OF_HANDLE) {
      const real = calls[name]!.bind(handle);
      calls[name] = async (...args) => {
        this.#check(name, fd);
        return real(...args);
      };
    }
    const close = handle.close.bind(handle);
    handle.close = () => close().then(() => this.#check("close", fd));
    handle.sync = async () => this.#check("fsync", fd);
    return handle;
  }
}

/** Runs `work`, and fails the test if it leaves a descriptor open. */
export async function withFailingCalls<T>(root: string, fails: FailsCall, work: () => Promise<T>) {
  const interceptor = new Interceptor(root, fails);
  const { calls, open } = interceptor;
  try {
    const outcome = await work().then(
      (result) => ({ result, error: undefined }),
      (error: unknown) => ({ result: undefined, error }),
    );
    // Streams and cancelled reads close their files after the caller has continued.
    await new Promise(setImmediate);
    if (open.size > 0) await expect.poll(() => [...open.values()], { interval: 1 }).toEqual([]);
    return { ...outcome, calls };
  } finally {
    interceptor.close();
  }
}

/** Returns each file below a directory in hexadecimal, and "directory" for each directory. */
export function contentBelow(root: string): Record<string, string> {
  const entries = fs.readdirSync(root, { recursive: true, withFileTypes: true }).map((entry) => {
    const file = join(entry.parentPath, entry.name);
    const content = entry.isFile() ? fs.readFileSync(file, "hex") : "directory";
    return [file.slice(root.length), content] as const;
  });
  return Object.fromEntries(entries.sort(([left], [right]) => (left < right ? -1 : 1)));
}
