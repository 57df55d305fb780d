/**
 * Moves the code of each part that a server loads into a function, which takes the part's imports
 * and returns its exports. V8 assumes that any import, export, class or function of a module can
 * be replaced, so even optimised code loads and checks it at each use. In a function, it sees
 * which of them never change, and compiles them as constants.
 *
 * An importer then keeps the value that an export had after its part had run. So the build fails
 * if these parts import each other in a cycle, or if one exports a variable.
 */
import { basename, join } from "node:path";
import type { OutputChunk, Plugin } from "rolldown";
import { parseSync, type ESTree } from "rolldown/utils";
import { ROOT, isPackageFile } from "./module-ids.ts";

const SERVER = join(ROOT, "src/server/index.ts");

export const constantBindings: Plugin = {
  name: "constant-bindings",
  generateBundle(_, bundle) {
    const parts = Object.values(bundle).filter((file) => file.type === "chunk");
    const server = parts.find(({ moduleIds }) => moduleIds.includes(SERVER));
    if (server === undefined) this.error(`Expected ${SERVER} in the bundle`);
    const own = loadedBy(server, parts).filter(({ moduleIds }) => !moduleIds.some(isPackageFile));
    if (!own.includes(server)) this.error(`Expected no package in ${server.fileName}`);
    const names = new Set(own.map(({ fileName }) => fileName));
    for (const part of own) part.code = withConstantBindings(part.fileName, part.code, names);
  },
};

/** Returns a part, and all that it imports at its start. */
export function loadedBy<Part extends Pick<OutputChunk, "fileName" | "imports">>(
  first: Part,
  parts: readonly Part[],
): Part[] {
  const loaded = new Set<Part>();
  const visit = (part: Part, importers: readonly string[]): void => {
    const chain = [...importers, part.fileName];
    if (importers.includes(part.fileName)) {
      throw new Error(`Expected no cycle of imports: ${chain.join(", ")}`);
    }
    if (loaded.has(part)) return;
    for (const other of parts) if (part.imports.includes(other.fileName)) visit(other, chain);
    loaded.add(part);
  };
  visit(first, []);
  return [...loaded];
}

/** @param constantParts the files whose exports never change. Other imports stay live. */
export function withConstantBindings(
  file: string,
  code: string,
  constantParts: ReadonlySet<string>,
): string {
  const statements = parseSync(file, code, { sourceType: "module" }).program.body;
  const imports = statements.filter((one) => one.type === "ImportDeclaration");
  const exports = statements.filter((one) => one.type === "ExportNamedDeclaration");
  const listed = exports.flatMap(({ specifiers }) => specifiers);
  const textOf = ({ start, end }: ESTree.Span): string => code.slice(start, end);

  const given = listed.map(({ local }) => textOf(local));
  const variable = variablesOf(statements).find((name) => given.includes(name));
  if (variable !== undefined) throw new Error(`Expected ${variable} in ${file} to be a constant`);
  const taken = imports
    .filter(({ source }) => constantParts.has(basename(source.value)))
    .flatMap(({ specifiers }) => specifiers.map(({ local }) => local.name))
    .join(", ");
  const results = listed.map(({ exported }) => `${textOf(exported)}$export`);
  const renamed = listed.map(({ exported }, at) => `${results[at]} as ${textOf(exported)}`);
  return [
    ...imports.map(textOf),
    `const [${results.join(", ")}] = (function (${taken}) {`,
    without(code, [...imports, ...exports]).trim(),
    `return [${given.join(", ")}];`,
    `})(${taken});`,
    `export { ${renamed.join(", ")} };\n`,
  ].join("\n");
}

/** Rolldown declares a class with `var`, and a value that it sets later with an empty `var`. */
function variablesOf(statements: ESTree.Program["body"]): string[] {
  return statements
    .filter((one) => one.type === "VariableDeclaration")
    .flatMap(({ kind, declarations }) => declarations.filter(({ init }) => kind === "let" || !init))
    .flatMap(({ id }) => (id.type === "Identifier" ? id.name : []));
}

function without(code: string, spans: readonly ESTree.Span[]): string {
  return spans
    .toSorted((left, right) => right.start - left.start)
    .reduce((rest, { start, end }) => rest.slice(0, start) + rest.slice(end), code);
}
