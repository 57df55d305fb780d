/** The options for the bundles of the program, in the package and in the single file. */
import type { BuildOptions, Plugin } from "rolldown";
import { isPackageFile, withSlashes } from "./module-ids.ts";
import { plainMembers } from "./plain-members.ts";

/** `src/server/tls/libraries.ts` requires these while it runs, which a bundler cannot follow. */
export const REQUIRED_PACKAGES = ["jks-js", "node-forge"];

/**
 * A part that imported a program would wait for that program's end. That happens when a module is
 * imported both at the start and on demand.
 */
const refuseImportedPrograms: Plugin = {
  name: "refuse-imported-programs",
  generateBundle(_, bundle) {
    const parts = Object.values(bundle).filter((file) => file.type === "chunk");
    const programs = new Set(parts.filter((part) => part.isEntry).map((part) => part.fileName));
    const stuck = parts.find((part) => part.imports.some((name) => programs.has(name)));
    if (stuck !== undefined) this.error(`Expected ${stuck.fileName} to import no program`);
  },
};

/**
 * `PortForward` imports the models of the whole Kubernetes API, 1 MB, to look up the pod of a
 * Service or Deployment. We always name the pod.
 */
const omitKubernetesModels: Plugin = {
  name: "omit-kubernetes-models",
  transform: {
    filter: { id: /@kubernetes[/\\]client-node[/\\]dist[/\\]portforward\.js$/u },
    handler: (code) => code.replace("import { AppsV1Api, CoreV1Api } from './gen/index.js';", ""),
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
  plugins: [refuseImportedPrograms, omitKubernetesModels, plainMembers],
  treeshake: {
    // Of our own code, only the entry points and the check of Node.js run for their effect.
    moduleSideEffects: (id, isExternal) => {
      // The Kubernetes client's only side effect is a polyfill for Node.js 18.
      if (isExternal || withSlashes(id).includes("/@kubernetes/client-node/dist/")) return false;
      return isPackageFile(id)
        ? undefined
        : /\/src\/(?:main\/|system\/node-floor)/u.test(withSlashes(id));
    },
  },
} satisfies BuildOptions;
