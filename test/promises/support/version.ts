/** A version of Ensemble that can be run: an unpacked release, or today's code. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import type * as Library from "../../../src/index.ts";
import { runCommand, type CommandResult } from "../../support/processes/run-command.ts";

export interface RunOptions {
  readonly input?: string | undefined;
  readonly env?: Readonly<Record<string, string>> | undefined;
}

export interface Version {
  /** The folder with `package.json`. */
  readonly root: string;
  /** The file that starts the `ensemble` command. */
  readonly entry: string;
  readonly isRelease: boolean;
  /** Whether the version is this commit, or a later one. */
  readonly includes: (commit: string) => boolean;
  /** Runs a command that ends by itself, perhaps in this process. */
  readonly run: (args: readonly string[], options?: RunOptions) => Promise<CommandResult>;
}

/** Runs a command in a process of its own. */
export function runProcess(entry: string, args: readonly string[], options: RunOptions = {}) {
  const { input = "", env = {} } = options;
  return runCommand(process.execPath, [entry, ...args], { input, env, allowFailure: true });
}

/** Runs a command that must succeed, and returns its standard output. */
export async function outputOf(version: Version, ...args: string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await version.run(args);
  if (exitCode === 0) return stdout;
  throw new Error(`'ensemble ${args.join(" ")}' ended with ${exitCode}: ${stderr}${stdout}`);
}

/** Imports the first of these files that the version has. */
export async function load<Module>(version: Version, ...files: string[]): Promise<Module> {
  const file = files.map((each) => join(version.root, each)).find((each) => existsSync(each));
  if (file === undefined) throw new Error(`There is no ${files.join(" or ")}`);
  return (await import(file)) as Module;
}

/** Returns the client library. The first build of 0.1.0 had it only in the client's folder. */
export function loadLibrary(version: Version): Promise<typeof Library> {
  return load(version, "src/index.ts", "src/client/index.ts");
}

/** Opens a session with the version's own client. */
export async function openClient(
  version: Version,
  servers: string,
  options: Library.ClientOptions = {},
): Promise<Library.EnsembleClient> {
  const { EnsembleClient } = await loadLibrary(version);
  // Requests wait for the session.
  return new EnsembleClient(servers, { sessionTimeoutMs: 30_000, ...options });
}
