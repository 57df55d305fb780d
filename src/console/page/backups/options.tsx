/** Radio buttons, and the choices that an import and a restore share. */
import type { ComponentChildren, JSX } from "preact";
import { useId } from "preact/hooks";
import type { ImportRequest } from "../../api/imports.ts";
import { Checkbox } from "../kit/checkbox.tsx";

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

export type ImportSettings = Pick<ImportRequest, "mode" | "counters">;

export function ImportSettingsFields(props: {
  readonly settings: ImportSettings;
  /** A deletion lacks the znodes that it has spared, so none may be deleted for that reason. */
  readonly source: "file" | "backup" | "deletion";
  readonly onChange: (settings: ImportSettings) => void;
}): JSX.Element {
  const { settings, source, onChange } = props;
  const modes = [
    ["missing", "Only create the missing znodes"],
    ["overwrite", "Also overwrite values and ACLs that differ"],
    ["exact", `Also delete znodes that the ${source} does not have`],
  ] as const;
  return (
    <div class="backup-options">
      <Options<ImportSettings["mode"]>
        label="Existing znodes"
        value={settings.mode}
        options={modes.filter(([mode]) => mode !== "exact" || source !== "deletion")}
        onChange={(mode) => onChange({ ...settings, mode })}
      />
      <Checkbox
        label="Continue sequence numbers"
        isOn={settings.counters}
        onChange={(counters) => onChange({ ...settings, counters })}
      />
    </div>
  );
}
