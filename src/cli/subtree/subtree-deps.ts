/** The dependencies of the commands for subtrees. */
import type { Clock } from "../../base/index.ts";
import type { Environment } from "../access/access-options.ts";
import type { ShellStreams } from "../shell/run-command.ts";

/** The clock, the environment and the streams of the process. */
export interface SubtreeDeps extends ShellStreams {
  readonly clock: Clock;
  readonly env: Environment;
}
