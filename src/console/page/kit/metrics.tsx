/** A row of labelled metrics. */
import type { JSX } from "preact";

/** Null means unknown. */
type Metric = readonly [name: string, text: string | null];

export function Metrics({ of }: { readonly of: readonly Metric[] }): JSX.Element {
  return (
    <dl class="figures">
      {of.map(([name, text]) => (
        <div key={name}>
          <dt class="weak">{name}</dt>
          <dd class={text === null ? "unknown" : undefined}>{text ?? "unknown"}</dd>
        </div>
      ))}
    </dl>
  );
}

/** Formats a value that may be unknown. */
export function orNull(value: number | null, format: (value: number) => string): string | null {
  return value === null ? null : format(value);
}
