/** Tables of the fields of a schema, in Markdown. */
import { DNS_LABEL, objectName } from "../../../src/operator/api/fields.ts";
import { toJsonSchema, type JsonSchema } from "./json-schema.ts";

interface Field {
  readonly path: string;
  readonly schema: JsonSchema;
  readonly isRequired: boolean;
}

/** The section of a kind in the manual. */
export interface Section {
  readonly kind: string;
  readonly link: string;
}

/** Returns the cells between a field's path and its meaning. */
type Columns = (field: Field) => string[];

const INT32_MAX = 2 ** 31 - 1;
const LABEL_LENGTH_MAX = 63;
const NAME_PATTERN = toJsonSchema(objectName("")).pattern;

/** The operator's own records in a status. No user reads their fields, so the tables omit them. */
const RECORDS: Readonly<Record<string, readonly string[]>> = {
  Ensemble: ["importedServers", "recovery.staged", "spreading", "staging", "target"],
  EnsembleBackupStore: ["newEnsembles"],
  EnsembleBackupSchedule: ["end"],
  EnsembleRestore: ["progress"],
  EnsembleTenant: ["owned", "restores"],
};

/** Explains the terms of the column "Value". */
export const VALUE_TERMS = `Numbers are integers, at most ${INT32_MAX}. An _object name_ has lower-case letters, digits,
\`-\` and \`.\`. A _DNS label_ has at most ${LABEL_LENGTH_MAX} lower-case letters, digits and \`-\`. Both begin and end
with a letter or digit. \`kubectl explain\` also describes the internal fields of a status.`;

/** A nested type is spelt out at its first use. Later uses, also in other kinds, refer to that. */
export class FieldTables {
  /** By the rows of a type's fields. */
  readonly #firstUses = new Map<string, { readonly section: Section; readonly path: string }>();

  /** Returns the table of what users can set. */
  describeSpec(section: Section, spec: JsonSchema): string[] {
    const columns: Columns = ({ schema, isRequired }) => [
      valueOf(schema),
      isRequired ? "required" : presetOf(schema),
    ];
    return [
      "| Field | Value | Default | Meaning |",
      "| --- | --- | --- | --- |",
      ...this.#rowsOf(section, childrenOf("spec", spec), columns),
    ];
  }

  /** Returns the table of what the operator reports. */
  describeStatus(section: Section, status: JsonSchema): string[] {
    const rows = this.#rowsOf(section, childrenOf("status", status), () => []);
    return ["| Field | Meaning |", "| --- | --- |", ...rows];
  }

  #rowsOf(section: Section, siblings: readonly Field[], columns: Columns): string[] {
    const cellsOf = (field: Field) => [...columns(field), field.schema.description ?? ""];
    const typeOf = ({ schema }: Field) =>
      JSON.stringify(fieldsOf("", schema).map((each) => [each.path, ...cellsOf(each)]));
    // Siblings that differ only in their names share a row.
    const alike = Map.groupBy(siblings, (each) => [...cellsOf(each), typeOf(each)].join("\n"));
    return [...alike.values()].flatMap(([field, ...others]) => {
      if (field === undefined) return [];
      const { path, schema } = field;
      const names = [path, ...others.map((each) => each.path.slice(each.path.lastIndexOf(".")))];
      const start = [names.map((name) => `\`${name}\``).join(", "), ...columns(field)];
      const meaning = schema.description ?? "";
      if (RECORDS[section.kind]?.some((name) => path === `status.${name}`) === true) {
        return [row([...start, `${meaning} Its fields are internal.`])];
      }
      const children = childrenOf(path, schema);
      const first = this.#firstUses.get(typeOf(field));
      if (first !== undefined) {
        const { kind, link } = first.section;
        const place = kind === section.kind ? "" : ` of [${kind}](${link})`;
        return [row([...start, `${meaning} Fields as in \`${first.path}\`${place}.`])];
      }
      if (children.length > 1) this.#firstUses.set(typeOf(field), { section, path });
      return [row([...start, meaning]), ...this.#rowsOf(section, children, columns)];
    });
  }
}

/** Returns every field below a node, with its path. */
export function fieldsOf(path: string, schema: JsonSchema): Field[] {
  return childrenOf(path, schema).flatMap((each) => [each, ...fieldsOf(each.path, each.schema)]);
}

/** Returns the fields of an object, or of a list's items, which have `[]` in their path. */
function childrenOf(path: string, { items, properties = {}, required = [] }: JsonSchema): Field[] {
  if (items !== undefined) return childrenOf(`${path}[]`, items);
  return Object.entries(properties).map(([name, schema]) => ({
    path: `${path}.${name}`,
    schema,
    isRequired: required.includes(name),
  }));
}

function valueOf(schema: JsonSchema): string {
  const { minimum, maximum, pattern, maxLength } = schema;
  if (schema.enum !== undefined) return schema.enum.join(", ");
  if (schema.type === "boolean") return "boolean";
  if (schema.properties !== undefined) return "";
  if (minimum !== undefined && maximum !== undefined) {
    return maximum === INT32_MAX ? `${minimum} or more` : `${minimum} to ${maximum}`;
  }
  if (pattern === NAME_PATTERN) return "object name";
  if (pattern === `^${DNS_LABEL}$`) {
    return maxLength === LABEL_LENGTH_MAX
      ? "DNS label"
      : `DNS label of at most ${maxLength} characters`;
  }
  return schema["x-expected"] ?? (schema.type === "string" ? "text" : "object");
}

function presetOf({ default: preset, properties }: JsonSchema): string {
  if (preset === undefined) return "";
  const text = JSON.stringify(preset);
  if (text === "{}" || text === "[]") return properties === undefined ? "none" : "";
  return `\`${typeof preset === "string" ? preset : text}\``;
}

/** Returns a row of a table. */
export function row(cells: readonly string[]): string {
  const texts = cells.map((cell) => (cell === "" ? " " : ` ${escapeCell(cell)} `));
  return `|${texts.join("|")}|`;
}

/** Outside of code, Markdown would take `<name>` for HTML, and hide it. */
function escapeCell(text: string): string {
  const escaped = text.replaceAll(/`[^`]*`|</gu, (found) => (found === "<" ? "\\<" : found));
  return escaped.replaceAll("|", "\\|");
}
