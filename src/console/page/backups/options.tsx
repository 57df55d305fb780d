/** Radio buttons, and the choices that an import and a restore share. */
import type { ComponentChildren, JSX } from "preact";
import { useId } from "preact/hooks";
import type { ImportOrder } from "../../api/imports.ts";
import { Choice } from "../kit/choice.tsx";

interface Props<Value> {
  readonly label: string;
  readonly value: Value | undefined;
  readonly options: readonly (readonly [Value, ComponentChildren])[];
  readonly onChange: (value: Value) => void;
  readonly look?: "row" | "backup-options" | "backup-picks";
}

export function Options<Value>(props: Props<Value>): JSX.Element {
  const { label, value, options, onChange, look = "backup-options" } = props;
  const name = useId();
  return (
    <div role="radiogroup" aria-label={label} class={`backup-radios ${look}`}>
      {options.map(([own, text]) => (
        <label>
          <input type="radio" name={name} checked={own === value} onChange={() => onChange(own)} />
          <span>{text}</span>
        </label>
      ))}
    </div>
  );
}

export type Manner = Pick<ImportOrder, "mode" | "counters">;

export function MannerOptions(props: {
  readonly manner: Manner;
  readonly source: "file" | "backup";
  readonly onChange: (manner: Manner) => void;
}): JSX.Element {
  const { manner, source, onChange } = props;
  return (
    <div class="backup-options">
      <Options<Manner["mode"]>
        label="Nodes that exist"
        value={manner.mode}
        options={[
          ["missing", "Only create the missing nodes"],
          ["overwrite", "Also overwrite values and ACLs that differ"],
          ["exact", `Also delete nodes that the ${source} does not have`],
        ]}
        onChange={(mode) => onChange({ ...manner, mode })}
      />
      <Choice
        label="Continue sequence numbers"
        isOn={manner.counters}
        onChange={(counters) => onChange({ ...manner, counters })}
      />
    </div>
  );
}
