/** The tables of the charts' values, from each chart's schema and its defaults. */
import { readFileSync } from "node:fs";
import { load } from "js-yaml";
import { isRecord } from "../../src/base/index.ts";
import { row } from "./api/describe-fields.ts";

interface ValueSchema {
  readonly description?: string;
  readonly enum?: readonly string[];
  readonly properties?: Readonly<Record<string, ValueSchema>>;
}

/** Returns a table with each value that the chart's `values.yaml` has. */
export function describeChartValues(chart: string): string {
  const read = (name: string): string =>
    readFileSync(new URL(`../../charts/${chart}/${name}`, import.meta.url), "utf8");
  const schema = JSON.parse(read("values.schema.json")) as ValueSchema;
  const rows = describeValue([], load(read("values.yaml")), schema);
  return ["| Value | Default | Meaning |", "| --- | --- | --- |", ...rows].join("\n");
}

function describeValue(path: readonly string[], preset: unknown, schema: ValueSchema): string[] {
  const { properties, description } = schema;
  if (properties !== undefined && isRecord(preset) && Object.keys(preset).length > 0) {
    return Object.entries(preset).flatMap(([name, value]) =>
      describeValue([...path, name], value, properties[name] ?? {}),
    );
  }
  const name = path.join(".");
  if (description === undefined) {
    throw new Error(`Expected a description of the value ${name} in values.schema.json`);
  }
  const choices = schema.enum === undefined ? "" : ` One of ${schema.enum.join(", ")}.`;
  return [row([`\`${name}\``, `\`${JSON.stringify(preset)}\``, `${description}${choices}`])];
}
