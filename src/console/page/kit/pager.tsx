/** Moves through a list by pages. A list of one page shows nothing. */
import type { JSX } from "preact";
import { formatCount } from "../../../base/index.ts";
import { Button } from "./button.tsx";

interface Props {
  readonly label: string;
  readonly list: { readonly from: number; readonly total: number; readonly rows: number };
  readonly onMove: (from: number) => void;
}

export function Pager({ label, list: { from, total, rows }, onMove }: Props): JSX.Element | null {
  if (from === 0 && total <= rows) return null;
  const to = Math.min(total, from + rows);
  return (
    <nav class="row" aria-label={`Pages of ${label}`}>
      <span class="weak grow">
        {formatCount(from + 1)} to {formatCount(to)} of {formatCount(total)}
      </span>
      <Button
        blockedBy={from === 0 ? "This is the first page" : null}
        onClick={() => onMove(Math.max(0, from - rows))}
      >
        Previous
      </Button>
      <Button blockedBy={to === total ? "This is the last page" : null} onClick={() => onMove(to)}>
        Next
      </Button>
    </nav>
  );
}
