/** The parts of the process that the program passes on to its commands. */
import type { ConsoleDeps } from "./console/console-options.ts";
import type { MemberDeps } from "./member/command.ts";
import type { ScriptDeps } from "./scripts/script-deps.ts";
import type { ServeDeps } from "./shared/serve.ts";

/** What the commands need from the process that runs them. */
export interface ProgramDeps extends ConsoleDeps, ScriptDeps, ServeDeps {
  readonly version: string;
  /** The name of this machine. */
  readonly host: string;
  readonly workingFolder: string;
  /** The command line that starts this program again. */
  readonly self: readonly [string, ...string[]];
  readonly runAgain: MemberDeps["runAgain"];
  /** Returns the file that `ensemble up` runs when the user names none. */
  readonly quickstartFile: (dataFolder: string | undefined) => string;
}
