/** The streams, the environment and the signals of the process, as commands get them. */
import type { Readable, Writable } from "node:stream";
import type { Clock } from "../../../base/index.ts";
import type { Environment } from "../../../system/index.ts";

/** An output stream of the process. Only a terminal has a size. */
export type Screen = Writable & {
  readonly isTTY?: boolean;
  readonly columns?: number;
  readonly rows?: number;
};

/** The parts of the process that most commands need. */
export interface CommandDeps {
  readonly stdin: Readable & { readonly isTTY?: boolean };
  readonly stdout: Screen;
  readonly stderr: Screen;
  /** The file descriptors above 2 that the process has inherited, for programs that it runs. */
  readonly descriptors?: readonly number[];
  readonly env: Environment;
  readonly clock: Clock;
  /** Calls the handler at each signal that asks the process to stop. */
  readonly onStopSignal: (handler: () => void) => void;
  /** Sets the exit code of a command that has printed its result. */
  readonly setExitCode: (code: number) => void;
}
