/**
 * Prints and parses reports of the form `Name: value`, from one table of lines. A line has a
 * template and a schema. In the template, `{}` stands for the whole value, and `{name}` for one of
 * its fields. Only the last of them may hold spaces.
 */
import * as v from "valibot";
import type { DeepReadonly } from "../base/index.ts";

export interface Line<Schema extends v.GenericSchema = v.GenericSchema, IsRepeated = boolean> {
  readonly template: string;
  readonly pattern: RegExp;
  readonly schema: Schema;
  readonly isRepeated: IsRepeated;
}

type Table = Readonly<Record<string, Line>>;

/** The values that a server prints. A line without a value is left out. */
export type LineInputs<Lines extends Table> = {
  readonly [Key in keyof Lines]: DeepReadonly<
    | (Lines[Key]["isRepeated"] extends true
        ? v.InferInput<Lines[Key]["schema"]>[]
        : v.InferInput<Lines[Key]["schema"]> | null)
    | undefined
  >;
};

type LineOutputs<Lines extends Table> = {
  readonly [Key in keyof Lines]: Lines[Key]["isRepeated"] extends true
    ? readonly v.InferOutput<Lines[Key]["schema"]>[]
    : v.InferOutput<Lines[Key]["schema"]> | null;
};

const PLACEHOLDER = /\{(\w*)\}/gu;
/** Whatever ends a line for a regular expression, and the other controls among white space. */
const LINE_BREAK = /[\t-\r\u2028\u2029]/gu;

/** A line that appears at most once. */
export function one<Schema extends v.GenericSchema>(
  template: string,
  schema: Schema,
): Line<Schema, false> {
  return { template, pattern: patternOf(template), schema, isRepeated: false };
}

/** A line that appears once for each item of a list. */
export function each<Schema extends v.GenericSchema>(
  template: string,
  schema: Schema,
): Line<Schema, true> {
  return { ...one(template, schema), isRepeated: true };
}

function patternOf(template: string): RegExp {
  const source = template.replaceAll(PLACEHOLDER, (placeholder, name: string) => {
    const value = template.endsWith(placeholder) ? ".*" : String.raw`\S+?`;
    return name === "" ? `(${value})` : `(?<${name}>${value})`;
  });
  return new RegExp(`^${source}$`, "gmu");
}

/** Clients choose some of the values, such as paths, so none can begin a line of its own. */
export function formatLines<Lines extends Table>(lines: Lines, values: LineInputs<Lines>): string {
  const printed = Object.entries(lines).flatMap(([key, { template, isRepeated }]) => {
    const value: unknown = values[key];
    if (value === null || value === undefined) return [];
    return ((isRepeated ? value : [value]) as unknown[]).map((item) => fill(template, item));
  });
  return printed.map((line) => `${line.replaceAll(LINE_BREAK, " ")}\n`).join("");
}

function fill(template: string, value: unknown): string {
  return template.replaceAll(PLACEHOLDER, (_, name: string) =>
    String(name === "" ? value : (value as Record<string, unknown>)[name]),
  );
}

/** Ignores a line that does not fit its schema, such as one with a value of a later release. */
export function parseLines<Lines extends Table>(lines: Lines, text: string): LineOutputs<Lines> {
  const entries = Object.entries(lines).map(([key, { pattern, schema, isRepeated }]) => {
    const values = Array.from(text.matchAll(pattern), (match) => match.groups ?? match[1])
      .map((value) => v.safeParse(schema, value))
      .filter(({ success }) => success)
      .map(({ output }) => output);
    return [key, isRepeated ? values : (values[0] ?? null)];
  });
  return Object.fromEntries(entries) as LineOutputs<Lines>;
}
