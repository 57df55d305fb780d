/**
 * Bundles the `ensemble` command, after the compiler has built the library. A server then loads a
 * few files instead of 600, and none of the other commands' code. Packages stay outside, so that
 * users can audit and update them.
 */
import { build } from "rolldown";

await build({
  // Workers are found by name, beside the code that starts them.
  input: [
    "./src/main/ensemble.ts",
    "./src/backup/drill-worker.ts",
    "./src/server/workers/worker-thread.ts",
  ],
  platform: "node",
  external: /^[^./]/u,
  // Only `main/` has modules that are imported for their effect.
  treeshake: { moduleSideEffects: (id, isExternal) => !isExternal && id.includes("/src/main/") },
  output: { dir: "dist/main", chunkFileNames: "[name].chunk.js", comments: false },
});
