/** The output of `ensemble up`: each event as lines for people, or as one line of JSON. */
import { formatJsonLine } from "../shared/output/json-line.ts";
import type { UpDeps, UpFlags } from "./up-options.ts";

/** Prints an event. Its `kind` is the field `event` of the JSON. */
export type Reporter = (
  event: { readonly kind: string } & Readonly<Record<string, unknown>>,
  ...lines: string[]
) => void;

export function createReporter(
  { json = false }: Pick<UpFlags, "json">,
  { print, clock }: Pick<UpDeps, "print" | "clock">,
): Reporter {
  return ({ kind, ...fields }, ...lines) => {
    const time = new Date(clock.wallMs()).toISOString();
    if (json) print(formatJsonLine({ time, event: kind, ...fields }));
    else for (const line of lines) print(line);
  };
}

/** Prints a message that is no event of its own. */
export function note(report: Reporter, ...texts: string[]): void {
  for (const text of texts) report({ kind: "note", text }, text);
}
