/** All calls of the console, by name. */
import { backupCalls } from "./backups.ts";
import { importCalls } from "./imports.ts";
import { overviewCalls } from "./overview.ts";
import { sessionCalls } from "./session.ts";
import { treeCalls } from "./tree.ts";

export const calls = {
  ...sessionCalls,
  ...overviewCalls,
  ...treeCalls,
  ...backupCalls,
  ...importCalls,
};

export type AllCalls = typeof calls;
export type CallName = keyof AllCalls;
