/** Observes the names that the package offers: programs, exports, methods and types. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { THERE, valuesOf, type Facts } from "../support/facts.ts";
import { load } from "../support/version.ts";
import type { Site } from "./site.ts";

/** The entries of the library, each with the prefix of its facts. */
const ENTRIES = [
  ["src/index.ts", ""],
  ["src/testing/index.ts", "testing: "],
] as const;

const DISPOSALS: Readonly<Record<string, string>> = {
  GeneratorFunction: "dispose",
  AsyncGeneratorFunction: "asyncDispose",
};

export async function observeExports({ version }: Site): Promise<Facts> {
  const read = (file: string): string => readFileSync(join(version.root, file), "utf8");
  const facts: Facts = {};
  const { bin, exports = {} } = JSON.parse(read("package.json")) as Record<string, object>;
  for (const name of Object.keys(bin ?? {})) facts[`program ${name}`] = THERE;
  for (const name of Object.keys(exports)) facts[`package export ${name}`] = THERE;
  for (const [file, prefix] of ENTRIES) {
    for (const [name, value] of Object.entries(await load<object>(version, file))) {
      if (typeof value === "function") describeFunction(prefix + name, value as object, facts);
      else valuesOf(prefix + name, value, facts);
      // A class that was offered as a type alone is still a type when it can be constructed.
      const isClass = typeof value === "function" && String(value).startsWith("class ");
      if (isClass) facts[`${prefix}type ${name}`] = THERE;
    }
    for (const [, names = ""] of read(file).matchAll(/^export type \{([^}]*)\}/gmu)) {
      for (const name of names.match(/\w+/gu) ?? []) facts[`${prefix}type ${name}`] = THERE;
    }
    for (const name of read(file).match(/(?<=[{,]\s+type )\w+/gu) ?? []) {
      facts[`${prefix}type ${name}`] = THERE;
    }
  }
  return facts;
}

function describeFunction(name: string, value: object, facts: Facts): void {
  facts[name] = "function";
  // Generators inherit this from Node.js 24 on. On Node.js 22, those of the releases lack it too.
  const disposal = DISPOSALS[value.constructor.name];
  if (disposal !== undefined) facts[`${name}#[${disposal}]`] = "method";
  const builtIn = ["length", "name", "prototype", "constructor"];
  const describeMembers = (prefix: string, holder: object | null | undefined): void => {
    const ends: unknown[] = [Object.prototype, Function.prototype, Error.prototype, Error];
    if (holder === null || holder === undefined || ends.includes(holder)) return;
    for (const key of Reflect.ownKeys(holder)) {
      if (builtIn.includes(String(key))) continue;
      const isMethod = typeof Object.getOwnPropertyDescriptor(holder, key)?.value === "function";
      // Versions of Node.js describe the symbols for disposal in different ways.
      const shown = typeof key === "string" ? key : `[${key.description?.split(".").at(-1)}]`;
      facts[prefix + shown] = isMethod ? "method" : "property";
    }
    describeMembers(prefix, Object.getPrototypeOf(holder) as object | null);
  };
  describeMembers(`${name}.`, value);
  describeMembers(`${name}#`, (value as { prototype?: object }).prototype);
}
