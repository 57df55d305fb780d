/** Generates the documentation of the kinds besides `Ensemble` as Markdown, from their schemas. */
import type { Kind } from "../../../src/operator/api/kind.ts";
import { describeSpec, describeStatus } from "./describe-fields.ts";
import { toJsonSchema } from "./json-schema.ts";

/** Returns a section for each kind. */
export function describeKinds(kinds: readonly Kind[]): string {
  return kinds
    .flatMap(({ kind, description, spec, status, shortName }) => [
      `## ${kind}`,
      "",
      `${description} Short name: \`${shortName}\`.`,
      "",
      ...describeSpec(toJsonSchema(spec)),
      "",
      ...describeStatus(toJsonSchema(status)),
      "",
    ])
    .join("\n");
}
