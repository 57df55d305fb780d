/**
 * Generates the documentation of the API as Markdown: tables of the schema's fields, its rules, and
 * the conditions. All of it comes from data that the code itself uses, so that the page cannot
 * contradict the code.
 */
import { CONDITIONS } from "../../../src/operator/api/conditions.ts";
import { ENSEMBLE_SCHEMA } from "../../../src/operator/api/ensemble-schema.ts";
import { VALUE_TERMS, fieldsOf, row, type FieldTables } from "./describe-fields.ts";
import { toJsonSchema } from "./json-schema.ts";

const ROOT = toJsonSchema(ENSEMBLE_SCHEMA);

/** Returns the page without its title. */
export function describeEnsembleApi(tables: FieldTables): string {
  const { spec, status } = ROOT.properties ?? {};
  return [
    "## Spec",
    "",
    VALUE_TERMS,
    "",
    ...tables.describeSpec({ kind: "Ensemble", link: "ensemble.md#spec" }, spec ?? {}),
    "",
    "## Validation rules",
    "",
    "The API server rejects malformed values, and enforces these rules:",
    "",
    "| Where | Rule |",
    "| --- | --- |",
    ...describeRules(),
    "",
    "## Status",
    "",
    ...tables.describeStatus({ kind: "Ensemble", link: "ensemble.md#status" }, status ?? {}),
    "",
    "## Conditions",
    "",
    "Each condition has a `reason` from its table, a human-readable `message`, and an",
    "`observedGeneration`. The reason determines the status.",
    "",
    ...describeConditions(),
  ].join("\n");
}

function describeRules(): string[] {
  const nodes = [
    { path: "", schema: ROOT },
    { path: "spec", schema: ROOT.properties?.["spec"] ?? {} },
    ...fieldsOf("spec", ROOT.properties?.["spec"] ?? {}),
  ];
  const rules = nodes.flatMap(({ path, schema }) =>
    (schema["x-kubernetes-validations"] ?? []).map(({ message }) => ({
      place: path === "" ? "the object" : `\`${path}\``,
      message,
    })),
  );
  return [...Map.groupBy(rules, ({ message }) => message)].map(([message, uses]) =>
    row([uses.map(({ place }) => place).join(", "), message]),
  );
}

function describeConditions(): string[] {
  return Object.entries(CONDITIONS).flatMap(([type, { meaning, reasons }]) => [
    `### ${type}`,
    "",
    meaning,
    "",
    "| Reason | Status | Meaning |",
    "| --- | --- | --- |",
    ...Object.entries(reasons).map(([reason, reasonRow]) =>
      row([`\`${reason}\``, reasonRow.status, reasonRow.meaning]),
    ),
    "",
  ]);
}
