/**
 * Joins the small parts that commands load at their start. Rolldown makes a part for each set of
 * importers, and with so many commands that is one for nearly each shared file. Node.js then spends
 * as much time on resolving their imports as on compiling them.
 */
import { join } from "node:path";
import { build, type BuildOptions, type OutputChunk, type OutputOptions } from "rolldown";
import { ROOT, isPackageFile } from "./module-ids.ts";

/** What these files of `src/` load is joined. Each layer has what the earlier ones lack. */
const LAYERS = {
  program: "main/run-command.ts",
  "shell-options": "cli/shell/command.ts",
  connection: "cli/shared/access/connect.ts",
  shell: "cli/shell/run.ts",
};

/** These run for long, so a layer is divided into what they need and what they do not. */
const SERVICES = {
  worker: "server/workers/worker-thread.ts",
  watchdog: "main/watchdog.ts",
  server: "server/index.ts",
};

/** Returns the option `codeSplitting` for a build, from a trial of that build. */
export async function joinParts(
  options: BuildOptions,
): Promise<Pick<OutputOptions, "codeSplitting">> {
  const { output } = await build({ ...options, write: false });
  const parts = output.filter((file) => file.type === "chunk");
  const layers = ownersOf(LAYERS, parts);
  const services = ownersOf(SERVICES, parts);
  const name = (id: string): string | null => {
    const [layer, service] = [layers.get(id), services.get(id)];
    if (layer === undefined || isPackageFile(id)) return null;
    return service === undefined ? layer : `${layer}-for-${service}`;
  };
  return {
    codeSplitting: {
      groups: [{ name, debugName: "layers", includeDependenciesRecursively: false }],
    },
  };
}

/** Maps each module to the name of the first file that loads it. */
function ownersOf(files: Record<string, string>, parts: OutputChunk[]): Map<string, string> {
  const owners = new Map<string, string>();
  for (const [name, file] of Object.entries(files)) {
    for (const id of modulesLoadedBy(file, parts)) if (!owners.has(id)) owners.set(id, name);
  }
  return owners;
}

function modulesLoadedBy(file: string, parts: OutputChunk[]): string[] {
  const id = join(ROOT, "src", file);
  const loaded = new Set(parts.filter(({ moduleIds }) => moduleIds.includes(id)));
  if (loaded.size === 0) throw new Error(`Expected src/${file} in the bundle`);
  for (const { imports } of loaded) {
    for (const part of parts) if (imports.includes(part.fileName)) loaded.add(part);
  }
  return [...loaded].flatMap((part) => (part.isEntry ? [] : part.moduleIds));
}
