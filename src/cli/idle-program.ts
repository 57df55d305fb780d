/** Builds the command tree for introspection only, by the manual generator and tests. */
import type { Command } from "commander";
import { systemTimers } from "../system/index.ts";
import { createProgram, type ProgramDeps } from "./program.ts";

export function createIdleProgram(): Command {
  // Only actions use the other parts of the process.
  const deps: Partial<ProgramDeps> = { version: "0", env: {}, self: ["node"], clock: systemTimers };
  return createProgram(deps as ProgramDeps);
}
