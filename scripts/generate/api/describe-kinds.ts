/** Generates the documentation of the kinds besides `Ensemble` as Markdown, from their schemas. */
import { isDeepStrictEqual } from "node:util";
import type { Kind } from "../../../src/operator/api/kind.ts";
import type { FieldTables } from "./describe-fields.ts";
import { toJsonSchema, type JsonSchema } from "./json-schema.ts";

/** Returns a section for each kind, for the page with that file name. */
export function describeKinds(tables: FieldTables, page: string, kinds: readonly Kind[]): string {
  const common = commonFields(kinds.map(({ status }) => toJsonSchema(status)));
  const lines = kinds.flatMap(({ kind, description, spec, status, shortName }) => {
    const section = { kind, link: `${page}#${kind.toLowerCase()}` };
    const fields = Object.entries(toJsonSchema(status).properties ?? {});
    const properties = Object.fromEntries(fields.filter(([name]) => !(name in common)));
    return [
      `## ${kind}`,
      "",
      `${description} Short name: \`${shortName}\`.`,
      "",
      ...tables.describeSpec(section, toJsonSchema(spec)),
      "",
      ...tables.describeStatus(section, { properties }),
      "",
    ];
  });
  if (Object.keys(common).length > 0) {
    const section = { kind: "the backup resources", link: `${page}#common-status-fields` };
    const table = tables.describeStatus(section, { properties: common });
    lines.push(
      "## Common status fields",
      "",
      "Each kind above also has these fields:",
      "",
      ...table,
      "",
    );
  }
  return lines.join("\n");
}

/** Returns the fields that are equal in all of several objects. */
function commonFields([first, ...others]: readonly JsonSchema[]): Record<string, JsonSchema> {
  if (others.length === 0) return {};
  const fields = Object.entries(first?.properties ?? {}).filter(([name, field]) =>
    others.every(({ properties }) => isDeepStrictEqual(properties?.[name], field)),
  );
  return Object.fromEntries(fields);
}
