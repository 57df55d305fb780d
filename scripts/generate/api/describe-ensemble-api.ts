/**
 * Generates the documentation of the API as Markdown: tables of the schema's fields, its rules, and
 * the conditions. All of it comes from data that the code itself uses, so that the page cannot
 * contradict the code.
 */
import { CONDITIONS } from "../../../src/operator/api/conditions.ts";
import { ENSEMBLE_SCHEMA } from "../../../src/operator/api/ensemble-schema.ts";
import { describeSpec, describeStatus, fieldsOf, row } from "./describe-fields.ts";
import { toJsonSchema } from "./json-schema.ts";

const ROOT = toJsonSchema(ENSEMBLE_SCHEMA);

/** Returns the page without its title. */
export function describeEnsembleApi(): string {
  const { spec, status } = ROOT.properties ?? {};
  return [
    "## Spec",
    "",
    ...describeSpec(spec ?? {}),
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
    ...describeStatus(status ?? {}),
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
  return nodes.flatMap(({ path, schema }) =>
    (schema["x-kubernetes-validations"] ?? []).map(({ message }) =>
      row([path === "" ? "the object" : `\`${path}\``, message]),
    ),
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
