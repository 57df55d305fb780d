/** A version of Ensemble that can be run: an unpacked release, or today's code. */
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

/** Imports a source file of the version. */
export async function load<Module>(version: Version, file: string): Promise<Module> {
  return (await import(join(version.root, file))) as Module;
}

export function loadLibrary(version: Version): Promise<typeof Library> {
  return load(version, "src/index.ts");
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
