/**
 * Writes the types of the library's entries, and all that these types refer to. They are not
 * checked here, because `npm run check:types` does that.
 *
 * They are in one file, which counts as CommonJS: both kinds of modules can import that.
 * With a file for each kind, a client of the one would be no client for the other.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join, posix } from "node:path";
import ts from "typescript";
import { JoinedDeclarations } from "./join-declarations.ts";

const JOINED = "library/declarations";

/** The types name these, whatever `lib` and `types` the user's project has. */
const REFERENCES = [`lib="es2022"`, `lib="esnext.disposable"`, `types="node"`];

/** @param entries - files of `src/`, without their extension. */
export function writeDeclarations(entries: readonly string[], dist: string): void {
  const write = (file: string, text: string): void => {
    mkdirSync(dirname(join(dist, file)), { recursive: true });
    writeFileSync(join(dist, file), text);
  };
  const program = createProgram(entries);
  const joined = new JoinedDeclarations((file) => declare(program, `src/${file}.ts`));
  for (const entry of entries) {
    const { values, types } = joined.addEntry(entry);
    const target = `./${posix.relative(posix.dirname(entry), JOINED)}.cjs`;
    const lines = [
      ...REFERENCES.map((reference) => `/// <reference ${reference} />`),
      `export { ${values.join(", ")} } from "${target}";`,
      `export type { ${types.join(", ")} } from "${target}";`,
    ];
    for (const extension of ["d.ts", "d.cts"]) {
      write(`${entry}.${extension}`, `${lines.join("\n")}\n`);
    }
  }
  write(`${JOINED}.d.cts`, joined.text);
}

function createProgram(entries: readonly string[]): ts.Program {
  const { config } = ts.readConfigFile("tsconfig.json", (file) => ts.sys.readFile(file)) as {
    config: object;
  };
  const include = ["types/buffer-natives.d.ts", ...entries.map((entry) => `src/${entry}.ts`)];
  const { options, fileNames } = ts.parseJsonConfigFileContent({ ...config, include }, ts.sys, ".");
  return ts.createProgram(fileNames, {
    ...options,
    noEmit: false,
    noCheck: true,
    declaration: true,
    emitDeclarationOnly: true,
  });
}

function declare(program: ts.Program, file: string): string {
  const source = program.getSourceFile(file);
  if (source === undefined) throw new Error(`Expected the library to have the file ${file}`);
  const texts: string[] = [];
  const { diagnostics } = program.emit(source, (_, text) => texts.push(text));
  if (diagnostics.length > 0 || texts.length !== 1) {
    const host = ts.createCompilerHost({});
    throw new Error(`Cannot declare ${file}: ${ts.formatDiagnostics(diagnostics, host)}`);
  }
  return texts.join("");
}
