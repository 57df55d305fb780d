/** The buttons that lead through a long list. */
import type { JSX } from "preact";
import { Button } from "../kit/button.tsx";

interface Props {
  /** The name of the items. */
  readonly of: string;
  readonly from: number;
  readonly length: number;
  readonly total: number;
  readonly go: (from: number) => void;
}

export function Pager({ of, from, length, total, go }: Props): JSX.Element | null {
  if (total <= length) return null;
  const to = Math.min(total, from + length);
  return (
    <div class="row" role="group" aria-label={`Pages of ${of}`}>
      <span class="grow weak" aria-live="polite">
        {from + 1} to {to} of {total}
      </span>
      <Button
        blockedBy={from === 0 ? "This is the first page" : null}
        onClick={() => go(from - length)}
      >
        Previous
      </Button>
      <Button blockedBy={to === total ? "This is the last page" : null} onClick={() => go(to)}>
        Next
      </Button>
    </div>
  );
}
