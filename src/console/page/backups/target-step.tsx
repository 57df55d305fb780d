/** The first step of a restore: a deletion, a time or a backup. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { BackupsView, RecoveryTargetInput } from "../../api/backups.ts";
import { UnavailableReason, Time } from "../kit/text.tsx";
import { DeletionPicker } from "./deletion-picker.tsx";
import { Options } from "./options.tsx";

export interface TargetChoice {
  readonly way: "deletion" | "time" | "base";
  /** Null until the user has chosen. */
  readonly when: RecoveryTargetInput | null;
}

interface Props {
  readonly view: BackupsView;
  readonly target: TargetChoice;
  /** A deletion also names the path to restore. */
  readonly onChange: (target: TargetChoice, path?: string) => void;
}

export function TargetStep(props: Props): JSX.Element {
  const { view, target, onChange } = props;
  const first: Record<TargetChoice["way"], RecoveryTargetInput | null> = {
    deletion: null,
    time: { kind: "latest" },
    base: view.bases[0] ? { kind: "zxid", zxid: view.bases[0].zxid } : null,
  };
  const Picker = { deletion: Deletions, time: TimeChoice, base: BaseChoice }[target.way];
  return (
    <>
      <Options<TargetChoice["way"]>
        label="When"
        look="row"
        value={target.way}
        options={[
          ["deletion", "Just before a deletion"],
          ["time", "A point in time"],
          ["base", "A base backup"],
        ]}
        onChange={(way) => onChange({ way, when: first[way] })}
      />
      <Picker {...props} />
    </>
  );
}

function zxidOf({ when }: TargetChoice): string | undefined {
  return when !== null && "zxid" in when ? when.zxid : undefined;
}

function Deletions({ view: { cannot }, target, onChange }: Props): JSX.Element {
  if (cannot.findDeletions !== null)
    return <UnavailableReason value={{ unknown: cannot.findDeletions }} />;
  return (
    <DeletionPicker
      chosenZxid={zxidOf(target)}
      onChoose={({ zxid, lastZxid, undoPath }) => {
        onChange({ ...target, when: { kind: "deletion", zxid, lastZxid } }, undoPath);
      }}
    />
  );
}

function TimeChoice({ view: { ranges }, target, onChange }: Props): JSX.Element {
  // The fields have whole seconds, and the first one must not be before the archive begins.
  const [fromMs, toMs] = [ranges[0]?.fromMs, ranges.at(-1)?.toMs].map((ms = 0) => {
    return Math.ceil(ms / 1000) * 1000;
  }) as [number, number];
  const { when } = target;
  const timeMs = when?.kind === "time" ? when.timeMs : toMs;
  // A half-typed date must stay in its field.
  const [typed, setTyped] = useState<string | null>(null);
  const type = (text: string): void => {
    const ms = new Date(text).getTime();
    setTyped(text);
    onChange({ ...target, when: ms >= 0 ? { kind: "time", timeMs: ms } : null });
  };
  const slide = (ms: number): void => {
    setTyped(null);
    onChange({ ...target, when: ms < toMs ? { kind: "time", timeMs: ms } : { kind: "latest" } });
  };
  const local = new Date(timeMs - new Date(timeMs).getTimezoneOffset() * 60_000);
  const isMissing = ranges.every((range) => timeMs < range.fromMs || timeMs > range.toMs);
  return (
    <>
      <div class="row">
        <input
          class="backup-slider"
          type="range"
          aria-label="Recovery target"
          aria-valuetext={new Date(timeMs).toLocaleString()}
          {...{ min: fromMs, max: toMs, step: 1000, value: timeMs }}
          onInput={(event) => slide(Number(event.currentTarget.value))}
        />
        <label>
          <input
            type="datetime-local"
            step={1}
            aria-label="Time"
            value={typed ?? local.toISOString().slice(0, 19)}
            onInput={(event) => type(event.currentTarget.value)}
          />
          <span class="weak">{Intl.DateTimeFormat().resolvedOptions().timeZone}</span>
        </label>
      </div>
      {isMissing && timeMs < toMs && <p class="note warn">The archive does not cover this time.</p>}
      {timeMs > toMs && (
        <p class="note warn">
          This time is after the end of the archive, <Time ms={toMs} />.
        </p>
      )}
      {when?.kind === "latest" && <p class="weak">This is the latest recovery point.</p>}
    </>
  );
}

function BaseChoice({ view: { bases }, target, onChange }: Props): JSX.Element {
  return (
    <div class="row">
      <select
        aria-label="Backup"
        value={zxidOf(target)}
        onChange={({ currentTarget: { value: zxid } }) => {
          onChange({ ...target, when: { kind: "zxid", zxid } });
        }}
      >
        {bases.map(({ zxid, timeMs }) => (
          <option value={zxid}>
            {new Date(timeMs).toLocaleString(undefined, {
              dateStyle: "medium",
              timeStyle: "medium",
            })}{" "}
            ({zxid})
          </option>
        ))}
      </select>
    </div>
  );
}
