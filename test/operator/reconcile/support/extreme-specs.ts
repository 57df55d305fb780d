/** Specs that their schema admits, with fields at its limits. Rules in CEL are not considered. */
import type { JsonSchema } from "../../../../scripts/generate/api/json-schema.ts";
import { randomInt, type Random } from "../../../../src/base/index.ts";
import type { Json } from "../../../kube/support/fake-api-server.ts";

/** Characters that grow when JSON, a properties file or UTF-8 holds them. */
const FILLERS = ["a", "a", '"', "\\", "<", "€"];

/** Returns texts of which each pattern matches one; the longest first. */
function samplesOf(length: number, unique: string): string[] {
  const padded = (start: string, end = "") =>
    start + "a".repeat(Math.max(0, length - start.length - end.length)) + end;
  const long = [padded("a", unique), padded("/", unique), padded("1.0.0-"), padded("https://")];
  return [
    ...[...long, padded("a", `${unique}:2181`), padded("{pod}", ".a.a")],
    ...[
      `sha256:${"0".repeat(64)}`,
      "0xffffffffffffffff",
      "9999-12-31T23:59:59Z",
      "999999999999999d",
    ],
    ...["999Ti", "9Gi", "1"],
  ];
}

/** Returns the path of each field below a schema. Lists and maps end a path. */
export function pathsOf({ properties = {} }: JsonSchema): string[][] {
  return Object.entries(properties).flatMap(([key, inner]) => [
    [key],
    ...pathsOf(inner).map((path) => [key, ...path]),
  ]);
}

export class ExtremeSpecs {
  readonly #random: Random;
  /** Once these are spent, strings are short, and optional parts are left out. */
  #bytesLeft = 0;
  #count = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  /** Returns `base` with about `bytes` in the field at `path`, or as many as it takes. */
  withField(schema: JsonSchema, base: Json, [key = "", ...rest]: string[], bytes: number): Json {
    this.#bytesLeft = 0;
    const needed = this.#fill(schema) as Json;
    this.#bytesLeft = bytes;
    const inner = schema.properties![key]!;
    const value =
      rest.length === 0
        ? this.#fill(inner)
        : this.withField(inner, (base[key] ?? {}) as Json, rest, bytes);
    return { ...needed, ...base, [key]: value };
  }

  pick<T>(choices: readonly T[]): T {
    return choices[randomInt(this.#random, 0, choices.length)]!;
  }

  #fill(schema: JsonSchema): unknown {
    if (schema.enum) return this.pick(schema.enum);
    if (schema["x-kubernetes-preserve-unknown-fields"]) return this.#anything();
    switch (schema.type) {
      case "boolean":
        return this.pick([true, false]);
      case "integer":
        return this.pick([schema.minimum, schema.maximum, schema.maximum]);
      case "array":
        return this.#repeat(schema.minItems ?? 0, schema.maxItems!, () =>
          this.#fill(schema.items!),
        );
      case "object":
        return this.#object(schema);
      default:
        return this.#text(schema);
    }
  }

  #object(schema: JsonSchema): Json {
    const { properties = {}, required = [], additionalProperties: values } = schema;
    if (typeof values === "object") {
      const keyLength = this.pick([63, 63, 40_000]);
      const entry = () => [this.#text({ maxLength: keyLength }), this.#fill(values)] as const;
      return Object.fromEntries(this.#repeat(0, schema.maxProperties!, entry));
    }
    const entries = Object.entries(properties).flatMap(([key, inner]) => {
      if (inner.default !== undefined && this.#bytesLeft <= 0) return [[key, inner.default]];
      return required.includes(key) || this.#bytesLeft > 0 ? [[key, this.#fill(inner)]] : [];
    });
    return Object.fromEntries(entries) as Json;
  }

  #anything(): Json {
    if (this.#bytesLeft <= 0) return {};
    const key = this.#text({ maxLength: 3000 });
    const wide = () => this.#repeat(0, 100, () => [this.#text({ maxLength: 8 }), 1] as const);
    const deep = () => Array.from({ length: 500 }).reduce<unknown>((inner) => [inner], 1);
    const long = () => this.#text({ maxLength: this.#bytesLeft });
    return { [key]: this.pick([() => Object.fromEntries(wide()), deep, long])() };
  }

  #text({ maxLength = 40_000, pattern }: JsonSchema): string {
    const unique = String((this.#count += 1));
    const filler = this.pick(FILLERS);
    const length = Math.min(maxLength, Math.max(16, Math.floor(this.#bytesLeft / 6)));
    const text =
      pattern === undefined
        ? unique.padStart(length, filler)
        : samplesOf(length, unique).find(
            (one) => one.length <= maxLength && RegExp(pattern, "u").test(one),
          );
    if (text === undefined) throw new Error(`No sample matches ${pattern}`);
    this.#bytesLeft -= text.length * (pattern === undefined && filler !== "a" ? 6 : 1);
    return text;
  }

  #repeat<T>(min: number, max: number, make: () => T): T[] {
    const items: T[] = [];
    while (items.length < min || (items.length < max && this.#bytesLeft > 0)) items.push(make());
    return items;
  }
}
