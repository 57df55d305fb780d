/** Schemas of the values that several answers have. */
import * as v from "valibot";

/** A server's 64-bit numbers arrive as bigints when they are beyond the safe integers. */
export const number = v.pipe(v.union([v.number(), v.bigint()]), v.transform(Number));
export const whole = v.pipe(number, v.safeInteger());
export const text = v.string();
/** A number in JSON, or its digits in a line of text. */
export const count = v.union([number, v.pipe(text, v.digits(), v.transform(Number))]);
export const flag = v.boolean();
export const hex = v.pipe(
  text,
  v.regex(/^0x[0-9a-f]{1,16}$/u),
  v.transform((digits) => BigInt(digits)),
);

/** The warnings about a configuration. */
export const codedWarnings = v.array(
  v.object({ code: text, message: text, key: v.nullable(text), remark: text }),
);

/** Returns a schema for JSON that has the names of `schema` in snake case. */
export function fromSnakeCase<Output>(schema: v.GenericSchema<unknown, Output>) {
  const toCamel = (name: string): string =>
    name.replaceAll(/_([a-z])/gu, (_, letter: string) => letter.toUpperCase());
  return v.pipe(
    v.unknown(),
    v.transform((value) => renameKeys(value, toCamel)),
    schema,
  );
}

/** Returns the JSON that `fromSnakeCase` reads. */
export function toSnakeCase(fields: object): Record<string, unknown> {
  const toSnake = (name: string): string =>
    name.replaceAll(/[A-Z]/gu, (letter) => `_${letter.toLowerCase()}`);
  return renameKeys(fields, toSnake) as Record<string, unknown>;
}

function renameKeys(value: unknown, rename: (name: string) => string): unknown {
  if (Array.isArray(value)) return value.map((item) => renameKeys(item, rename));
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, part]) => [rename(name), renameKeys(part, rename)]),
  );
}
