/** A restore into the running ensemble, in four steps. Only the last one changes anything. */
import type { ComponentChildren, JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import type { BackupsView } from "../../api/backups.ts";
import type { ImportRequest } from "../../api/imports.ts";
import { Button } from "../kit/button.tsx";
import { Problem } from "../kit/text.tsx";
import { ComparisonView, Confirmation, Outcome } from "./comparison.tsx";
import { ExportButton } from "./export-button.tsx";
import { Warnings } from "./archive-summary.tsx";
import { JobProgress } from "./job.tsx";
import { ImportSettingsFields, Options, type ImportSettings } from "./options.tsx";
import { pinTarget, useImport, type Import } from "./use-import.ts";
import { TargetStep, type TargetChoice } from "./target-step.tsx";

export function RestoreSteps({ view }: { readonly view: BackupsView }): JSX.Element {
  const way = view.cannot.findDeletions === null ? "deletion" : "time";
  const [target, setTarget] = useState<TargetChoice>({
    way,
    when: way === "time" ? { kind: "latest" } : null,
  });
  const [path, setPath] = useState("");
  const [settings, setSettings] = useState<ImportSettings>({ mode: "missing", counters: true });
  const { when } = target;
  const request = useMemo((): ImportRequest | null => {
    return when === null || path === ""
      ? null
      : { from: { kind: "backup", when }, path, ...settings };
  }, [when, path, settings]);
  const job = useImport(request);
  const source = target.way === "deletion" ? "deletion" : "backup";
  const missingInput =
    (when === null && "Choose a recovery target first") || (path === "" && "Enter a path first");
  const choose = (chosen: TargetChoice, deleted?: string): void => {
    setTarget(chosen);
    if (chosen.way === "deletion" && settings.mode === "exact") {
      setSettings({ ...settings, mode: "missing" });
    }
    if (deleted !== undefined) setPath(deleted);
  };
  return (
    <ol class="backup-steps">
      <Step title="When" isLocked={job.isWriting}>
        <TargetStep view={view} target={target} onChange={choose} />
      </Step>
      <Step title="What" isLocked={job.isWriting} onSubmit={job.compare}>
        <PathField path={path} onChange={setPath} />
        <ImportSettingsFields source={source} settings={settings} onChange={setSettings} />
      </Step>
      <Step title="Compare" isLocked={job.isWriting} onSubmit={job.compare}>
        <div class="row">
          <Button
            needs="read"
            {...(!job.comparison && { look: "primary" })}
            blockedBy={missingInput || null}
          >
            Compare
          </Button>
          {job.comparison && when ? (
            <ExportButton path={path} when={pinTarget(when, job.comparison)} />
          ) : (
            <span class="weak">This changes nothing.</span>
          )}
        </div>
        {job.isComparing && <JobProgress step={job.step} />}
        <Problem of={job.failure} />
        {job.comparison && <ComparisonView of={job.comparison} source={source} />}
      </Step>
      <Step title="Restore" onSubmit={job.write}>
        <LastStep view={view} job={job} />
      </Step>
    </ol>
  );
}

function Step(props: {
  readonly title: string;
  readonly children: ComponentChildren;
  readonly isLocked?: boolean;
  readonly onSubmit?: () => void;
}): JSX.Element {
  const submit = (event: Event): void => {
    event.preventDefault();
    props.onSubmit?.();
  };
  return (
    <li>
      <h3>{props.title}</h3>
      <form onSubmit={submit}>
        <fieldset class="stack" disabled={props.isLocked === true}>
          {props.children}
        </fieldset>
      </form>
    </li>
  );
}

function PathField({
  path,
  onChange,
}: {
  path: string;
  onChange: (path: string) => void;
}): JSX.Element {
  const [isTyping, setIsTyping] = useState(false);
  // Every path starts with "/", so typing it must not select Everything.
  const isAll = path === "/" && !isTyping;
  return (
    <div class="row">
      <Options
        label="What"
        look="row"
        value={isAll}
        options={[
          [true, "Everything"],
          [false, "A subtree"],
        ]}
        onChange={(all) => {
          setIsTyping(false);
          onChange(all ? "/" : "");
        }}
      />
      <input
        class="mono backup-path"
        aria-label="Path"
        placeholder="/app/config"
        spellcheck={false}
        autocapitalize="off"
        hidden={isAll}
        value={path}
        onInput={(event) => {
          setIsTyping(true);
          onChange(event.currentTarget.value);
        }}
      />
    </div>
  );
}

function LastStep({ view, job }: { view: BackupsView; job: Import }): JSX.Element {
  if (job.outcome) return <Outcome verb="Restored" of={job.outcome} />;
  if (job.isWriting) return <JobProgress step={job.step} />;
  return (
    <>
      {job.affected > 0 && <Warnings of={view} />}
      <div class="row backup-last">
        <Confirmation job={job} />
        <Button
          needs="edit"
          look={job.comparison?.deleted ? "danger" : "primary"}
          blockedBy={job.blockedBy}
        >
          Restore
        </Button>
      </div>
    </>
  );
}
