/**
 * Bundles the code of the package: the library, and the programs with all packages that they use.
 * So every way to install gives what was tested, and downloads nothing else.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { build, type Plugin, type RolldownOutput } from "rolldown";
import { minifySync } from "rolldown/utils";
import { manifest } from "../../src/system/installation.ts";
import { programOptions } from "./bundle-options.ts";
import { constantBindings } from "./constant-bindings.ts";
import { copyPackages, findCopiedPackages } from "./copy-packages.ts";
import { joinParts } from "./join-parts.ts";
import { ROOT, isPackageFile } from "./module-ids.ts";
import { formatNotices } from "./single/notices.ts";

/** Files of `src/`, without their extension. */
export const LIBRARY_ENTRIES = ["index", "testing/index"];

const TESTING = ["./src/main/testing-supervisor.ts", "./src/main/testing-server.ts"];
const PROGRAMS = {
  ...programOptions,
  cwd: ROOT,
  input: [...programOptions.input, ...TESTING],
};

const { platform, treeshake } = programOptions;
const transform = { target: `node${manifest.engines.node.replace(">=", "")}` };

const refusePackages: Plugin = {
  name: "refuse-packages",
  moduleParsed({ id }) {
    if (isPackageFile(id)) this.error(`Expected a library without packages: ${id}`);
  },
};

/**
 * An `import` of a module of Node.js reads all its exports, and so loads what Node.js itself defers:
 * Web Crypto for `node:crypto`, streams for `node:fs`, workers for `node:util`.
 */
const takeOnlyNamedBuiltins: Plugin = {
  name: "take-only-named-builtins",
  renderChunk: (code) =>
    code.replaceAll(
      /^import (\{[^}]*\}) from ("node:[^"]+");$/gmu,
      (_, names: string, module: string) =>
        `const ${names.replaceAll(" as ", ": ")} = globalThis.process.getBuiltinModule(${module});`,
    ),
};

/** Our own parts stay as they are, so that their stacks can be read. */
const shrinkPackages: Plugin = {
  name: "shrink-packages",
  renderChunk(code, { fileName, moduleIds }) {
    const foreign = moduleIds.filter(isPackageFile);
    if (foreign.length <= moduleIds.length / 2) return null;
    const named = { keepNames: { function: false, class: true } };
    return minifySync(fileName, code, { module: true, compress: named, mangle: named }).code;
  },
};

/** `bin/start.js` relies on the order: `index.js` is written first, and the plugin last. */
export async function bundlePackage(dist: string): Promise<void> {
  await bundleLibrary(LIBRARY_ENTRIES, dist);
  await bundlePrograms(dist);
}

/** Writes each entry as an ES module and for CommonJS. The entries share their classes. */
export async function bundleLibrary(entries: readonly string[], dist: string): Promise<void> {
  const input = Object.fromEntries(entries.map((entry) => [entry, `./src/${entry}.ts`]));
  for (const [format, extension] of [["es", "js"] as const, ["cjs", "cjs"] as const]) {
    await build({
      input,
      platform,
      treeshake,
      transform,
      plugins: [refusePackages],
      output: {
        dir: dist,
        format,
        strict: true,
        keepNames: true,
        comments: false,
        entryFileNames: `[name].${extension}`,
        // `installation.ts` finds the package two folders above itself.
        chunkFileNames: `library/[name].${extension}`,
        // Jest has no `import()`.
        dynamicImportInCjs: false,
      },
    });
  }
}

/** Returns the files that the programs are made of, and the folders of the copied packages. */
export async function findProgramSources(): Promise<string[]> {
  return sourcesOf(await build({ ...PROGRAMS, write: false }));
}

function sourcesOf({ output }: RolldownOutput): string[] {
  const bundled = output.flatMap((file) => (file.type === "chunk" ? file.moduleIds : []));
  return [...bundled, ...findCopiedPackages()];
}

/** A server loads a few files instead of 600, and none of the other commands' code. */
async function bundlePrograms(dist: string): Promise<void> {
  const output = { dir: join(dist, "main"), chunkFileNames: "[name].chunk.js", comments: false };
  const built = await build({
    ...PROGRAMS,
    preserveEntrySignatures: "allow-extension",
    plugins: [...PROGRAMS.plugins, takeOnlyNamedBuiltins, shrinkPackages, constantBindings],
    // Rolldown's own pass would print the shrunk parts at length again.
    output: { ...output, ...(await joinParts(PROGRAMS)), minify: false },
  });
  copyPackages(dist);
  const notices = formatNotices(sourcesOf(built));
  writeFileSync(join(dist, "NOTICES"), `${notices.replaceAll(/^\/\/ ?/gmu, "")}\n`);
  // These check the version of Node.js before they load the command, so they share nothing with it.
  const keepApart: Plugin = {
    name: "keep-apart",
    resolveId: (source) => {
      const name = /^\.\/(ensemble|start)\.ts$/u.exec(source)?.[1];
      return name === undefined ? null : { id: `./${name}.js`, external: true };
    },
  };
  for (const starter of ["start", "kubectl-ensemble"]) {
    await build({ input: `./src/main/${starter}.ts`, platform, plugins: [keepApart], output });
  }
}
