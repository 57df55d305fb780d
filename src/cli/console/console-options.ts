/** The options of the console, and what it needs from its process. */
import type { Command } from "commander";
import type { PageFiles } from "../../console/index.ts";
import type { MemberFlags } from "../shared/access/member-flags.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import type { ServeDeps } from "../shared/serve.ts";

export const CONSOLE_PORT = 2180;

/** The flags that every kind of console has. */
export interface ServingFlags {
  readonly port?: string;
  readonly host?: string;
  readonly publicUrl?: readonly string[];
  readonly readOnly?: boolean;
  readonly values: boolean;
}

export interface ConsoleFlags extends ServingFlags, MemberFlags {
  readonly loginTokenFile?: string;
  readonly user?: string;
  readonly archive?: string;
  readonly ensemble?: string;
  readonly identity?: readonly string[];
  readonly recipient?: readonly string[];
  readonly allowPlaintext?: boolean;
  readonly quorumTls?: string;
  readonly quorumConfig?: string;
  readonly forUp?: boolean;
  readonly kubernetes?: boolean;
  readonly namespace?: readonly string[];
}

export interface ConsoleDeps extends CommandDeps, Pick<ServeDeps, "createLogger"> {
  readonly readConsolePage: () => Promise<PageFiles>;
}

export function addConsoleOptions(command: Command): Command {
  return command
    .option("--port <port>", `the console's port (default: ${CONSOLE_PORT}, or any free one)`)
    .option("--read-only", "reject all changes")
    .option("--no-values", "hide znode data and reject all changes");
}
