/**
 * The names of the configuration keys by kind, inferred from the table. `ConfigValues` takes these
 * types, so it is a compile error to read a misspelt key, or to read a key as another kind.
 */
import type { KeyRow } from "./config-keys.ts";

/**
 * The names of the rows that have these columns. A row whose name is typed as `string` is left out,
 * because it would admit every name.
 */
type NameOf<Columns, Row = KeyRow> = Row extends Columns & { name: infer Name extends string }
  ? string extends Name
    ? never
    : Name
  : never;

export type KeyName = NameOf<unknown>;
export type FamilyName = NameOf<{ name: `${string}.*` }>;
export type TextKey = NameOf<{ kind: "text" }>;
export type IntegerKey = NameOf<{ kind: "integer" }>;
export type NumberKey = NameOf<{ kind: "number"; default: `${number}` }>;
export type BooleanKey = NameOf<{ kind: "boolean" }>;
export type ChoiceKey = keyof Choices;

/** The keys whose default is a value. The others have none, or describe it in words. */
export type KeyWithDefault =
  | NameOf<{ kind: "integer"; default: `${number}` }>
  | NameOf<{ kind: "boolean"; default: string }>
  | Exclude<NameOf<{ kind: "text"; default: string }>, NameOf<{ isDescribed: true }>>;

/** The accepted words of each key that has `choices`. */
export type Choices = {
  [Row in Extract<KeyRow, { choices: unknown }> as Row["name"]]: Row["choices"][number];
};
