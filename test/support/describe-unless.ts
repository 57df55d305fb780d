/** Skips tests loudly where the machine lacks something. */
import { describe } from "vitest";

/** Like `describe`, unless there is a reason to skip the tests. */
export function describeUnless(reason: string | null, name: string, body: () => void): void {
  if (reason === null) {
    describe(name, body);
    return;
  }
  console.error(`SKIPPED: ${name}: ${reason}`);
  describe.skip(`${name} (${reason})`, body);
}
