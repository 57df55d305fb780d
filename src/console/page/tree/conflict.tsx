/** Shows what somebody else has saved during an edit, and offers to merge or overwrite it. */
import type { ComponentChildren, JSX } from "preact";
import { Button } from "../kit/button.tsx";
import type { Failure } from "../kit/request.ts";

/** A version of a znode's value or ACL. */
export interface Revision {
  readonly created: string;
  readonly version: number;
}

interface Props {
  readonly subject: "value" | "ACL";
  readonly read: Revision;
  readonly present: Revision;
  /** The present value or ACL. */
  readonly children: ComponentChildren;
  /** Null if the two edits cannot be merged. */
  readonly onMerge: (() => void) | null;
  readonly onOverwrite: () => void;
}

/**
 * The page may get a znode's version after the result of the save that made it. So a lower
 * version, as after a restore, counts only once a save has been refused.
 */
export function isOutdated(read: Revision, present: Revision, failure?: Failure): boolean {
  if (present.created !== read.created || present.version > read.version) return true;
  return present.version < read.version && failure?.code === "conflict";
}

export function Conflict(props: Props): JSX.Element {
  const { subject, read, present, children, onMerge, onOverwrite } = props;
  const what = present.created === read.created ? `${subject} changed` : "znode was recreated";
  return (
    <div class="note warn stack">
      <p role="status">The {what} while you were editing:</p>
      {children}
      {onMerge === null && (
        <p>
          This cannot be merged with your edit. Copy what you want to keep before you overwrite it.
        </p>
      )}
      <div class="row">
        {/* Always shown, so that Overwrite never moves under the pointer. */}
        <Button blockedBy={onMerge ? null : "The changes overlap"} onClick={() => onMerge?.()}>
          Merge into my edit
        </Button>
        <Button look="danger" onClick={onOverwrite}>
          Overwrite version {present.version}
        </Button>
      </div>
    </div>
  );
}
