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
  /** For a short list within a page, which must not scroll to its top. */
  readonly staysInPlace?: boolean;
}

export function PageTurner(props: Props): JSX.Element | null {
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
