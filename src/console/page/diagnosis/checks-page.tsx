/** The Checks page: the report of `doctor`. The checks run when it opens, and on request. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { countOf, toDocsCommand } from "../../../base/index.ts";
import type { CheckView, ChecksView } from "../../api/diagnosis.ts";
import { Button } from "../kit/button.tsx";
import { Plain, Problem, Time } from "../kit/text.tsx";
import { useCall } from "../kit/use-call.ts";

/** The tone of each state, and the word before the counts. */
const STATES = {
  down: ["bad", "Down: "],
  unknown: ["", "Unknown: "],
  error: ["bad", ""],
  warning: ["warn", ""],
  ok: ["good", ""],
} as const;

export function ChecksPage(): JSX.Element {
  const { result: view, failure, reload } = useCall("checks", {});
  const [replaced, setReplaced] = useState<ChecksView>();
  if (view === undefined) {
    return failure ? <Problem of={failure} /> : <p class="card weak">Checking…</p>;
  }
  const { errors, warnings, checks } = view;
  const open = checks.filter(({ notChecked }) => notChecked.length > 0);
  const passed = checks.filter((check) => check.passed !== undefined);
  const [tone, word] = view.state === "ok" && open.length > 0 ? ["", ""] : STATES[view.state];
  const isRunning = replaced === view && failure === undefined;
  const again = (): void => {
    setReplaced(view);
    reload();
  };
  return (
    <>
      <Problem of={failure} />
      <section class="card row" aria-label="Result">
        <p class="checks-result" role="status">
          <strong class={`note ${tone}`}>
            {word}
            {countOf(errors, "error")}, {countOf(warnings, "warning")}
          </strong>{" "}
          {countOf(passed.length, "check")} passed
          {open.length > 0 && `, ${open.length} skipped or incomplete`}.{" "}
          <span class="weak">{isRunning ? "Checking…" : <Time ms={view.atMs} />}</span>
        </p>
        <span class="end">
          <Button onClick={again}>Check again</Button>
        </span>
      </section>
      {errors + warnings > 0 && <Findings checks={checks} />}
      {open.length > 0 && <NotChecked checks={open} command={view.command} />}
      <section class="card stack" aria-label="Passed" hidden={passed.length === 0}>
        <h2>Passed</h2>
        <dl class="facts">
          {passed.map(({ check, passed: text }) => (
            <>
              <dt>{check}</dt>
              <dd>{text}</dd>
            </>
          ))}
        </dl>
      </section>
    </>
  );
}

function Findings({ checks }: Pick<ChecksView, "checks">): JSX.Element {
  const all = checks.flatMap(({ check, docs, findings }) => {
    return findings.map((finding) => ({ ...finding, check, docs }));
  });
  const ordered = all.toSorted((left, right) => left.kind.localeCompare(right.kind));
  return (
    <section class="card stack" aria-label="Findings">
      <h2>Findings</h2>
      {ordered.map(({ kind, check, servers, problem, cure: fix, docs }) => (
        <div class="part">
          <h3>
            <span class={kind === "error" ? "badge bad" : "badge warn"}>{kind}</span> {check}{" "}
            <Servers names={servers} />
          </h3>
          <Sentence text={problem} />
          <Sentence text={`Fix: ${fix}`} />
          <p class="weak mono">{toDocsCommand(docs)}</p>
        </div>
      ))}
    </section>
  );
}

/** One cause often stops several checks, so the causes order this list. */
function NotChecked(props: { checks: readonly CheckView[]; command: string }): JSX.Element {
  const gaps = props.checks.flatMap(({ check, notChecked }) => {
    return notChecked.map((gap) => ({ ...gap, check }));
  });
  const causes = Map.groupBy(gaps, ({ reason, servers }) => [reason, ...servers].join("\n"));
  return (
    <section class="card stack" aria-label="Not checked">
      <h2>Not checked</h2>
      <p class="weak">
        Flags below refer to <code class="plain">{props.command}</code>.
      </p>
      {[...causes.values()].map((group) => (
        <div class="part">
          <h3>
            {group.map(({ check }) => check).join(", ")} <Servers names={group[0]!.servers} />
          </h3>
          <Sentence text={group[0]!.reason} />
          <Sentence text={`To check: ${group[0]!.remedy}`} />
        </div>
      ))}
    </section>
  );
}

function Servers({ names }: { readonly names: readonly string[] }): JSX.Element {
  return (
    <span class="weak checks-servers">
      <Plain text={names.join(", ") || "the ensemble"} />
    </span>
  );
}

function Sentence({ text }: { readonly text: string }): JSX.Element {
  return (
    <p>
      <Plain text={/[.?…]$/u.test(text) ? text : `${text}.`} />
    </p>
  );
}
