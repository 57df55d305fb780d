/** The options for the bundles of the program, in the package and in the single file. */
import type { BuildOptions, Plugin } from "rolldown";

/** `src/server/tls/libraries.ts` requires these while it runs, which a bundler cannot follow. */
export const REQUIRED_PACKAGES = ["jks-js", "node-forge"];

/**
 * A part that imported a program would wait for that program's end. That happens when a module is
 * imported both at the start and on demand.
 */
export const refuseImportedPrograms: Plugin = {
  name: "refuse-imported-programs",
  generateBundle(_, bundle) {
    const parts = Object.values(bundle).filter((file) => file.type === "chunk");
    const programs = new Set(parts.filter((part) => part.isEntry).map((part) => part.fileName));
    const stuck = parts.find((part) => part.imports.some((name) => programs.has(name)));
    if (stuck !== undefined) this.error(`Expected ${stuck.fileName} to import no program`);
  },
};

export const programOptions = {
  // Workers and the watchdog are found by name, beside the code that starts them.
  input: [
    "./src/main/ensemble.ts",
    "./src/main/watchdog.ts",
    "./src/backup/jobs/archive-worker.ts",
    "./src/server/workers/worker-thread.ts",
  ],
  platform: "node",
  plugins: [refuseImportedPrograms],
  treeshake: {
    // Of our own code, only the entry points and the check of Node.js run for their effect.
    moduleSideEffects: (id, isExternal) => {
      if (isExternal) return false;
      return id.includes("/node_modules/")
        ? undefined
        : /\/src\/(?:main\/|system\/node-floor)/u.test(id);
    },
  },
} satisfies BuildOptions;
