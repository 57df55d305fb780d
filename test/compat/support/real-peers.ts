/**
 * Defines suites that need external programs, and installs these before the tests are collected. If
 * the machine lacks a program, the tests are skipped. The suite's name and standard error then give
 * the reason. An installation that fails makes the file fail.
 */
import { describe } from "vitest";
import { MissingToolError } from "../../support/installs/missing-tools.ts";

/** Like `describe`, after `installers` have run; use with a top-level `await`. */
export async function describeWithPeers(
  name: string,
  installers: readonly (() => Promise<unknown>)[],
  body: () => void,
): Promise<void> {
  try {
    for (const install of installers) await install();
  } catch (error) {
    if (!(error instanceof MissingToolError)) throw error;
    console.error(`SKIPPED: ${name}: ${error.message}`);
    describe.skip(`${name} (${error.message})`, body);
    return;
  }
  describe(name, body);
}
