/** All calls of the console, by name. */
import { overviewCalls } from "./overview.ts";
import { sessionCalls } from "./session.ts";
import { treeCalls } from "./tree.ts";

export const calls = {
  ...sessionCalls,
  ...overviewCalls,
  ...treeCalls,
};

export type AllCalls = typeof calls;
export type CallName = keyof AllCalls;
