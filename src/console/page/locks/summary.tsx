/** The state of a recipe in a few words. */
import type { JSX } from "preact";
import { countOf, formatCount } from "../../../base/index.ts";
import type { RecipeView } from "../../api/recipes.ts";
import { Plain, Time } from "../kit/text.tsx";
import { titleOf, wordings } from "./wording.ts";

interface Props {
  readonly recipe: RecipeView;
}

export function State({ recipe: { kind, active, waiting, run } }: Props): JSX.Element {
  const { one, counted, idle } = wordings[kind];
  const [first] = active.entries;
  if (kind === "queue") {
    const length = active.total + waiting.total;
    if (length === 0) return <span class="weak">Empty</span>;
    const working = active.total === 0 ? "" : `, ${formatCount(active.total)} in progress`;
    return <span>{countOf(length, counted) + working}</span>;
  }
  if (active.total === 0) {
    return run === null ? <span class="weak">{idle}</span> : <Outcome exitCode={run.exitCode} />;
  }
  if (active.total > 1 || one === null || first === undefined) {
    return <span>{countOf(active.total, first?.access === "read" ? "reader" : counted)}</span>;
  }
  return (
    <span>
      {one}{" "}
      <strong>
        <Plain text={titleOf(first, kind)} />
      </strong>
    </span>
  );
}

/** Shows the age of a queue's oldest item, or of the first holder. */
export function Age({ recipe: { kind, active, oldestMs } }: Props): JSX.Element {
  const { one, since } = wordings[kind];
  const ms = one === null ? oldestMs : (active.entries[0]?.sinceMs ?? null);
  return (
    <span class="weak">
      {ms !== null && (
        <>
          {kind === "queue" ? "oldest added" : since} <Time ms={ms} ago />
        </>
      )}
    </span>
  );
}

function Outcome({ exitCode }: { readonly exitCode: number | null }): JSX.Element {
  if (exitCode === 0) return <span class="good">Succeeded</span>;
  const text = exitCode === null ? "Interrupted" : `Failed with exit code ${exitCode}`;
  return <span class="bad">{text}</span>;
}
