/** The `ensemble` program that tests start as a process. */
import { resolve } from "node:path";

/**
 * Under Vitest, `runner/bundle-program.ts` names a fresh bundle, unless the caller has named a
 * program. Other commands, such as benchmarks, start the sources by default.
 */
export const ENTRY_POINT = resolve(
  import.meta.dirname,
  "../..",
  process.env["ENSEMBLE_TEST_PROGRAM"] ?? "src/main/ensemble.ts",
);
