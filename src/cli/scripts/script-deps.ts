/** Inputs of `lock`, `elect` and `run-once`: flags, and dependencies that the process provides. */
import type { ServerFlags } from "../shared/access/server-options.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import type { OutputFlags } from "../shared/output/output.ts";

export interface ScriptDeps extends CommandDeps {
  /** The name of this machine. */
  readonly host: string;
  /** The words of the command line after the program's name. */
  readonly args: readonly string[];
  /** The command line that starts the watchdog's process. */
  readonly watchdog: readonly [string, ...string[]];
  /** Calls the handler at each signal that is meant for a command, from now on. */
  readonly onRelayedSignal: (handler: (signal: NodeJS.Signals) => void) => void;
}

export interface ScriptFlags extends ServerFlags, OutputFlags {
  readonly wait?: string;
  readonly id?: string;
}

export interface LockFlags extends ScriptFlags {
  readonly holders: string;
  readonly layout: "curator" | "kazoo";
}

export interface ElectFlags extends ScriptFlags {
  readonly observe?: boolean;
  readonly status?: boolean;
  readonly layout: "curator" | "curator-selector" | "kazoo";
}

export interface RunOnceFlags extends ScriptFlags {
  readonly retry?: boolean;
  readonly status?: boolean;
  readonly reset?: boolean;
}

/** One command line. */
export interface ScriptCall<Flags extends ScriptFlags = ScriptFlags> {
  readonly path: string;
  /** The program to run and its arguments; empty if there is none. */
  readonly command: readonly string[];
  readonly flags: Flags;
}
