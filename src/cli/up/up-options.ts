/** Inputs of `ensemble up`: command-line flags, and dependencies that the process provides. */
import type { Clock } from "../../base/index.ts";
import type { Variables } from "../../config/index.ts";
import type { ServerCommand } from "../../operator/index.ts";

/** Dependencies of the command, which the process provides. */
export interface UpDeps {
  readonly clock: Clock;
  readonly env: Variables;
  readonly workingFolder: string;
  /** Returns the file that the command runs when the user names none. */
  readonly quickstartFile: (dataFolder: string | undefined) => string;
  /** The command that starts a member. */
  readonly server: ServerCommand;
  /** The command that starts the web console. */
  readonly consoleProgram: ServerCommand;
  /** Writes a line for the user. */
  readonly print: (line: string) => void;
  /** Calls the handler at each Ctrl-C or SIGTERM from now on. */
  readonly onStopSignal: (handler: () => void) => void;
}

/** The command's flags. */
export interface UpFlags {
  readonly dataDir?: string;
  readonly clientPortBase?: number;
  readonly peerPortBase?: number;
  readonly adminPortBase?: number;
  readonly host?: string;
  readonly check?: boolean;
  readonly json?: boolean;
  readonly console: boolean;
  readonly consolePort?: number;
}
