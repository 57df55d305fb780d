/** Shows the progress of a long-running call. */
import type { JSX } from "preact";
import { formatCount } from "../../../base/index.ts";
import type { Progress, Step } from "../../api/backups.ts";

const BEGINNING: Progress = { doing: "Starting", count: null };

/** Returns the result of a job, if this is its last step. */
export function doneOf<Done>(step: Step<Done> | undefined): Done | undefined {
  return step !== undefined && "done" in step ? step.done : undefined;
}

export function JobProgress({ step }: { readonly step: Step<unknown> | undefined }): JSX.Element {
  const { doing, count } = step !== undefined && "progress" in step ? step.progress : BEGINNING;
  return (
    <p class="row backup-working">
      <progress
        key={count === null}
        aria-label={doing}
        {...(count && { value: count.done, max: count.total })}
      />
      <span role="status">{doing}…</span>
      {count && (
        <span class="weak">
          {formatCount(count.done)} of {formatCount(count.total)}
        </span>
      )}
    </p>
  );
}
