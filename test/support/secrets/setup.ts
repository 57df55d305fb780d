/** Makes a test file fail if one of its Ensemble processes has logged a secret. */
import { afterAll } from "vitest";
import { startLogWatch } from "./log-watch.ts";

const watch = startLogWatch();

// Hooks run in reverse order, so the file's own hooks have stopped its servers by now.
afterAll(() => {
  const leaks = watch.takeLeaks();
  if (leaks.length > 0) throw new Error(`A secret was logged: ${leaks.join("\n")}`);
});
