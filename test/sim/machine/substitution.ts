/**
 * Replaces parts of Node by simulated ones, for modules of `src/` only. So a simulation runs
 * exactly the files that are shipped. Source text can be edited while it is loaded, which is how
 * defects are planted (`servers/mutations/`). Must be called once per thread, before any module of
 * `src/` is loaded.
 */
import { readFileSync } from "node:fs";
import { registerHooks } from "node:module";
import { sep } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";

/** A change of one source file. */
export interface Edit {
  /** Path from the project's root, such as "src/zab/leading/leader.ts". */
  readonly file: string;
  /** Text that occurs exactly once in the file. */
  readonly find: string;
  readonly replace: string;
}

export const projectRoot = fileURLToPath(new URL("../../../", import.meta.url));

const substitutes: Readonly<Record<string, string>> = {
  "node:fs": "./fs.ts",
  "node:fs/promises": "./fs-promises.ts",
  "node:net": "./net.ts",
  "node:timers/promises": "./timers-promises.ts",
  "./lock-folder.ts": "./lock-folder.ts",
  "./text-files.ts": "./text-files.ts",
};

const sourceUrl = pathToFileURL(`${projectRoot}src${sep}`).href;

/** Returns the text of a file with its edits applied. @throws if an edit does not fit. */
export function edited(file: string, edits: readonly Edit[]): string {
  let text = readFileSync(`${projectRoot}${file}`, "utf8");
  for (const { find, replace } of edits.filter((edit) => edit.file === file)) {
    const count = text.split(find).length - 1;
    if (count !== 1) throw new Error(`${file} has ${count} times, not once: ${find}`);
    text = text.replace(find, () => replace);
  }
  return text;
}

export function substituteNode(edits: readonly Edit[]): void {
  registerHooks({
    resolve(specifier, context, next) {
      const substitute = substitutes[specifier];
      const { parentURL = "" } = context;
      // The program's own files are on the real disk.
      const isSimulated =
        parentURL.startsWith(sourceUrl) && !parentURL.endsWith("/installation.ts");
      if (substitute === undefined || !isSimulated) {
        return next(specifier, context);
      }
      return { url: new URL(substitute, import.meta.url).href, shortCircuit: true };
    },
  });
  plantEdits(edits);
}

/** Only edits the source, and leaves Node as it is. */
export function plantEdits(edits: readonly Edit[]): void {
  const changed = new Map<string, string>(
    edits.map(({ file }) => [pathToFileURL(`${projectRoot}${file}`).href, file]),
  );
  registerHooks({
    load(url, context, next) {
      const file = changed.get(url);
      if (file === undefined) return next(url, context);
      return { format: "module-typescript", source: edited(file, edits), shortCircuit: true };
    },
  });
}
