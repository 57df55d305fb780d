/** The buttons below a list that comes in pages. */
import type { JSX } from "preact";
import { formatCount } from "../../../base/index.ts";
import { Button } from "./button.tsx";

interface Props {
  /** The number of items on the pages before. */
  readonly skipped: number;
  readonly shown: number;
  readonly total: number;
  readonly hasNext: boolean;
  readonly onTurn: (step: -1 | 1) => void;
  /** True if the window keeps its scroll position. */
  readonly staysInPlace?: boolean;
}

export function Pagination(props: Props): JSX.Element | null {
  const { skipped, shown, total, hasNext, onTurn, staysInPlace = false } = props;
  if (skipped === 0 && !hasNext) return null;
  const turn = (step: -1 | 1): void => {
    onTurn(step);
    if (!staysInPlace) scrollTo(0, 0);
  };
  const range = `${formatCount(skipped + 1)} to ${formatCount(skipped + shown)}`;
  return (
    <div class="row">
      <span class="grow weak" role="status">
        {shown > 0 && `${range} of ${formatCount(total)}`}
      </span>
      <Button blockedBy={skipped === 0 ? "This is the first page" : null} onClick={() => turn(-1)}>
        Previous
      </Button>
      <Button blockedBy={hasNext ? null : "This is the last page"} onClick={() => turn(1)}>
        Next
      </Button>
    </div>
  );
}

interface PagerProps {
  readonly list: { readonly from: number; readonly total: number; readonly rows: number };
  readonly onMove: (from: number) => void;
}

/** The same for a short list within a page, whose pages have `rows` items each. */
export function Pager({ list: { from, total, rows }, onMove }: PagerProps): JSX.Element {
  return (
    <Pagination
      staysInPlace
      skipped={from}
      shown={Math.min(rows, total - from)}
      total={total}
      hasNext={from + rows < total}
      onTurn={(step) => onMove(Math.max(0, from + step * rows))}
    />
  );
}
