/** Builds the command tree for introspection only, by the manual generator and tests. */
import type { Command } from "commander";
import { systemTimers } from "../system/index.ts";
import type { ProgramDeps } from "./program-deps.ts";
import { createProgram } from "./program.ts";

/** @param args - a command line, to get only the commands that it loads. */
export function createIdleProgram(args: readonly string[] = []): Promise<Command> {
  // Only actions use the other parts of the process.
  const deps: Partial<ProgramDeps> = {
    version: "0",
    env: {},
    self: ["node"],
    clock: systemTimers,
    args,
  };
  return createProgram(deps as ProgramDeps);
}
