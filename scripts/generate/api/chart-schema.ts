/**
 * The schema for the values of the Helm chart `ensemble`. The chart's `spec` is the `spec` of an
 * `Ensemble`, so Helm refuses a misspelt field before the API server sees it. The schema is plain
 * JSON schema, as Helm reads it. It omits the keywords of Kubernetes' dialect, and the defaults,
 * because the API server fills them in.
 */
import { KINDS } from "../../../src/operator/api/kinds.ts";
import { SPEC_SCHEMA } from "../../../src/operator/api/spec-schema.ts";
import { OWN_KEYWORDS, toJsonSchema, type JsonSchema } from "./json-schema.ts";

/**
 * Builds the schema as a plain object, ready to be written as JSON.
 *
 * @param textKeys - settings of members whose values must be texts, even where YAML reads another
 *     type. A key that ends in `.*` stands for all keys with that prefix.
 */
export function buildEnsembleChartSchema(textKeys: readonly string[]): Record<string, unknown> {
  const texts = { type: "object", additionalProperties: { type: "string" } };
  return {
    $schema: "http://json-schema.org/draft-07/schema#",
    title: "Values of the chart ensemble",
    type: "object",
    additionalProperties: false,
    properties: {
      name: {
        type: "string",
        description: "The name of the Ensemble; the release's name unless set.",
        maxLength: 40,
        pattern: "^([a-z]([-a-z0-9]*[a-z0-9])?)?$",
      },
      labels: { ...texts, description: "Labels of all objects of the chart." },
      annotations: { ...texts, description: "Annotations of all objects of the chart." },
      spec: withTexts(toPlainSchema(toJsonSchema(SPEC_SCHEMA)), textKeys),
      backupStore: {
        ...specSchemaOf("EnsembleBackupStore"),
        description:
          "The spec of an EnsembleBackupStore. If set, the chart adds it and a schedule.",
      },
      backupSchedule: {
        ...specSchemaOf("EnsembleBackupSchedule"),
        // The template supplies ensemble and store.
        required: [],
        description:
          "The spec of that EnsembleBackupSchedule, without ensemble. Set store to use an existing one.",
      },
      tenantClaims: {
        type: "array",
        description:
          "EnsembleTenants to create: name, namespace, and the fields of the spec but ensemble.",
        items: claimSchema(),
      },
      enabled: {
        type: "boolean",
        description: "For a parent chart's dependency condition; not used by this chart.",
      },
      global: { type: "object", description: "Values that Helm shares between charts; not used." },
    },
  };
}

function specSchemaOf(name: string): Record<string, unknown> {
  const found = KINDS.find(({ kind }) => kind === name);
  if (found === undefined) throw new Error(`Unknown kind ${name}`);
  return toPlainSchema(toJsonSchema(found.spec));
}

/** The template supplies `ensemble`. */
function claimSchema(): Record<string, unknown> {
  const spec = specSchemaOf("EnsembleTenant");
  const all = Object.entries(spec["properties"] as Record<string, unknown>);
  const fields = Object.fromEntries(all.filter(([field]) => field !== "ensemble"));
  const properties = { name: { type: "string" }, namespace: { type: "string" }, ...fields };
  return { ...spec, required: ["name"], properties };
}

/** Requires texts as values of `textKeys`. Helm's schemas can do this, but Kubernetes' cannot. */
function withTexts(
  spec: Record<string, unknown>,
  textKeys: readonly string[],
): Record<string, unknown> {
  const properties = spec["properties"] as Record<string, Record<string, unknown>>;
  const patterns = textKeys.map((key) =>
    key.replaceAll(/\.(?!\*$)/gu, "[.]").replace(/\.\*$/u, "[.].*"),
  );
  const patternProperties = {
    [`^(zookeeper[.])?(${patterns.join("|")})$`]: { type: "string" },
  };
  const config = { ...properties["config"], patternProperties };
  return { ...spec, properties: { ...properties, config } };
}

function toPlainSchema(schema: JsonSchema): Record<string, unknown> {
  const dropped = [...OWN_KEYWORDS, "default"];
  const plain: Record<string, unknown> = Object.fromEntries(
    Object.entries(schema).filter(([keyword]) => !dropped.includes(keyword)),
  );
  // Allow null, because all fields below may be commented out; the API server uses the default.
  if (schema.type === "object" && schema.default !== undefined) plain["type"] = ["object", "null"];
  if (schema.items !== undefined) plain["items"] = toPlainSchema(schema.items);
  if (typeof schema.additionalProperties === "object") {
    plain["additionalProperties"] = toPlainSchema(schema.additionalProperties);
  }
  if (schema.properties !== undefined) {
    plain["properties"] = Object.fromEntries(
      Object.entries(schema.properties).map(([name, node]) => [name, toPlainSchema(node)]),
    );
  }
  return plain;
}
