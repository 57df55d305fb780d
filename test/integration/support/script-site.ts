/** A folder in which a test runs `lock`, `elect` and `run-once` with lines of shell. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { EnsembleClient } from "../../../src/client/index.ts";
import { childrenOf } from "../../../src/recipes/index.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { CommandRun } from "./command-run.ts";
import { eventually } from "../../support/eventually.ts";

/** A line of shell that runs until the test calls `finish`, or removes the folder. */
export const UNTIL_FINISHED =
  'echo started; while [ -d "$PWD" -a ! -e finish ]; do sleep 0.05; done';

export class ScriptSite {
  readonly folder = temporaryFolder();
  readonly #servers: string;

  constructor(servers: string) {
    this.#servers = servers;
  }

  /** Runs the words of `line`, with `script` as the command. A later `-s` replaces the site's. */
  start(line: string, script?: string): CommandRun {
    const [name = "", ...words] = line.split(" ");
    const command = script === undefined ? [] : ["--", "sh", "-c", script];
    return new CommandRun(this.folder, name, "-s", this.#servers, ...words, ...command);
  }

  /** As `start`; returns the exit code and all output. */
  async run(line: string, script?: string): Promise<[number | null, string]> {
    return endOf(this.start(line, script));
  }

  finish(): void {
    writeFileSync(join(this.folder, "finish"), "");
  }
}

export async function endOf(run: CommandRun): Promise<[number | null, string]> {
  return [await run.exit, run.output];
}

/** Waits until a lock has this many holders and waiters. */
export function whenQueued(client: EnsembleClient, path: string, count: number): Promise<void> {
  const isQueued = async () => (await childrenOf(client, path, {})).length === count;
  return eventually(`${count} contend for ${path}`, isQueued);
}
