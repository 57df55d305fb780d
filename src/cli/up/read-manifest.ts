/** Reads the manifest of `ensemble up`, at the start and after each edit. */
import { OperatorError, findTenancyProblems, findUnusableFiles } from "../../operator/index.ts";
import { findUnusedFields, isIgnoredField, keepUsedFields } from "../../operator/index.ts";
import { parseEnsemble, type Ensemble } from "../../operator/index.ts";
import { note, type Reporter } from "./up-output.ts";

/** @throws OperatorError INVALID_OBJECT */
export type ManifestReader = (text: string) => Ensemble;

/** The reader names each ignored field once. */
export function createManifestReader(file: string, report: Reporter): ManifestReader {
  const named = new Set<string>();
  const refuse = (problems: readonly string[]): void => {
    const lines = problems.map((problem) => `${file}: ${problem}`);
    if (lines.length > 0) throw new OperatorError("INVALID_OBJECT", lines);
  };
  return (text) => {
    const whole = parseEnsemble(text, file);
    const unused = findUnusedFields(whole.spec);
    const refused = unused.filter((field) => !isIgnoredField(field));
    refuse(refused.map((field) => `${field}: not supported by 'ensemble up' yet; remove it`));
    const ensemble = { ...whole, spec: keepUsedFields(whole.spec) };
    refuse([...findTenancyProblems(ensemble), ...findUnusableFiles(ensemble)]);
    const news = unused.filter((field) => !named.has(field));
    if (news.length > 0) note(report, `Ignored outside Kubernetes: ${news.join(", ")}`);
    for (const field of news) named.add(field);
    return ensemble;
  };
}
