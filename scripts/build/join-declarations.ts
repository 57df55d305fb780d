/**
 * Joins the declarations that the library's entries reach into one text. Nothing is renamed, so an
 * editor shows the names of the source, and two declarations of one name fail the build.
 */
import { posix } from "node:path";
import ts from "typescript";
import { declaredNames, publicView } from "./public-declaration.ts";

/** The origin of a name that its file neither declares nor imports. */
const GLOBAL = "the global scope";

/** A name in the braces of an `import` or `export`. */
interface Link {
  readonly name: string;
  /** A file of `src/` without its extension, or a module of Node.js. */
  readonly from: string;
  readonly isTypeOnly: boolean;
  readonly isRenamed: boolean;
}

export class JoinedDeclarations {
  readonly #declare: (file: string) => string;
  readonly #sources = new Map<string, ts.SourceFile>();
  readonly #origins = new Map<string, string>();
  readonly #texts: string[] = [];

  /** @param declare - returns the declarations of a file of `src/`, named without its extension. */
  constructor(declare: (file: string) => string) {
    this.#declare = declare;
  }

  /** Adds all that an entry exports. The entry must declare nothing itself. */
  addEntry(entry: string): { values: string[]; types: string[] } {
    const { statements } = this.#sourceOf(entry);
    if (!statements.every((each) => ts.isExportDeclaration(each) && each.exportClause)) {
      throw new Error(`Expected ${entry} to have only lists of exports`);
    }
    const links = statements.flatMap((each) => linksOf(entry, each));
    for (const { name } of links) this.#add(entry, name);
    return {
      values: links.filter(({ isTypeOnly }) => !isTypeOnly).map(({ name }) => name),
      types: links.filter(({ isTypeOnly }) => isTypeOnly).map(({ name }) => name),
    };
  }

  get text(): string {
    return `${this.#texts.join("\n")}\nexport {};\n`;
  }

  /** Adds what `name` means in `file`, and all that this refers to. */
  #add(file: string, name: string): void {
    const { statements } = this.#sourceOf(file);
    const own = statements.filter((each) => declaredNames(each).includes(name));
    const link = statements.flatMap((each) => linksOf(file, each)).find((it) => it.name === name);
    if (own.length > 0) {
      if (!this.#claim(name, file)) return;
      const views = own.map(publicView);
      this.#texts.push(...views.map(({ text }) => text));
      for (const used of views.flatMap(({ usedNames }) => usedNames)) this.#add(file, used);
    } else if (link === undefined) {
      this.#claim(name, GLOBAL);
    } else if (link.isRenamed) {
      throw new Error(`Expected ${file} not to rename the public type ${name}`);
    } else if (!link.from.startsWith("node:")) {
      this.#add(link.from, name);
    } else if (this.#claim(name, link.from)) {
      this.#texts.unshift(`import type { ${name} } from "${link.from}";`);
    }
  }

  /** Returns whether the name is new. */
  #claim(name: string, origin: string): boolean {
    const known = this.#origins.get(name);
    if (known !== undefined && known !== origin) {
      throw new Error(`The public types use ${name} of ${known} and of ${origin}: rename one`);
    }
    this.#origins.set(name, origin);
    return known === undefined;
  }

  #sourceOf(file: string): ts.SourceFile {
    const source =
      this.#sources.get(file) ??
      ts.createSourceFile(`${file}.d.ts`, this.#declare(file), ts.ScriptTarget.Latest, true);
    this.#sources.set(file, source);
    return source;
  }
}

function linksOf(file: string, statement: ts.Statement): Link[] {
  if (!ts.isImportDeclaration(statement) && !ts.isExportDeclaration(statement)) return [];
  const { moduleSpecifier: module } = statement;
  const clause = ts.isImportDeclaration(statement)
    ? statement.importClause?.namedBindings
    : statement.exportClause;
  if (module === undefined || !ts.isStringLiteral(module)) return [];
  if (clause === undefined || !("elements" in clause)) {
    throw new Error(`Expected ${file} to list the names that it takes from '${module.text}'`);
  }
  const from = module.text.startsWith(".")
    ? posix.join(file, "..", module.text.replace(/\.ts$/u, ""))
    : module.text;
  return clause.elements.map((element) => ({
    name: element.name.text,
    from,
    isTypeOnly: ts.isTypeOnlyImportOrExportDeclaration(element),
    isRenamed: element.propertyName !== undefined,
  }));
}
