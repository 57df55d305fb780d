/** The context that a command of the shell runs in: its session, its output and its user. */
import type { EnsembleError } from "../../base/index.ts";
import type { EnsembleClient, Watcher } from "../../client/index.ts";
import type { Ask } from "../shared/confirm.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import type { Paint } from "../shared/output/output.ts";
import type { Progress } from "../shared/output/progress.ts";
import type { ShellSession } from "./shell-session.ts";

/** A line of text for people, perhaps with a colour. On a terminal, the shell escapes it. */
export type Line = string | readonly [tone: Parameters<Paint>[0], text: string];

/** The person at the terminal. */
export interface User {
  readonly ask: Ask;
  /** Leaves the terminal to another program while `work` runs. */
  lend<Result>(work: () => Promise<Result>): Promise<Result>;
}

/** The parts of a context that are the same for all commands of one shell. */
export interface ShellSetting {
  readonly session: ShellSession;
  readonly deps: CommandDeps;
  /** Only the interactive shell has one: a single command on a terminal may be part of a script. */
  readonly user: User | undefined;
  /** Whether lines come from a pipe or file. */
  readonly isScript: boolean;
  /** Whether the session ends with this command. */
  readonly isSingle: boolean;
  /** Whether the caller has written `-server`, and so expects zkCli. */
  readonly isZkCli: boolean;
  /** The version of this program. */
  readonly version: string;
}

export interface ShellContext extends ShellSetting {
  /** @throws EnsembleError `notServing` after `close`. */
  readonly client: EnsembleClient;
  readonly isJson: boolean;
  /** Prints a result as JSON, or as the lines of `toText`. Without `toText`, text has no lines. */
  readonly show: <Result extends object>(
    result: Result,
    toText?: (result: Result) => readonly Line[],
  ) => void;
  /** Prints a node's data in text output: escaped on a terminal, and unchanged elsewhere. */
  readonly printData: (data: Buffer) => void;
  /** Prints a line that is not part of the result to standard error. */
  readonly remark: (line: string) => void;
  readonly progress: Progress;
  /** Sets the exit code of a command that prints a result. */
  readonly setExitCode: (code: number) => void;
  /** Creates a watcher for a read. The shell prints the watcher's event when it comes. */
  readonly newWatch: () => Watcher;
  /** Prints an event. Unlike with `newWatch`, a single command does not wait for the event. */
  readonly printEvent: Watcher;
  /** Wraps a watcher that prints the events of a persistent watch: see `limitBacklog`. */
  readonly limitBacklog: (path: string, print: Watcher) => Watcher;
  /** Runs another line, as `redo` does. */
  readonly runLine: (line: string) => Promise<void>;
  /**
   * Handles a mistake that does not stop zkCli. A script that runs with `-server` prints the notice
   * and goes on. Anywhere else this throws the mistake.
   */
  readonly tolerate: (mistake: EnsembleError, notice: string) => void;
}
