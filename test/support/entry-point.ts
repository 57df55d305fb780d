/** The `ensemble` program that tests start as a process. */
import { fileURLToPath } from "node:url";

/** With ENSEMBLE_TEST_BUILT, tests run the built program. It starts in half the time. */
const file = process.env["ENSEMBLE_TEST_BUILT"] ? "dist/main/ensemble.js" : "src/main/ensemble.ts";

export const ENTRY_POINT = fileURLToPath(new URL(`../../${file}`, import.meta.url));
