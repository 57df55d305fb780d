/** Keeps edited values that are not saved yet, also while the user looks at other nodes. */
import { useState } from "preact/hooks";
import type { Value } from "../../api/tree.ts";

export interface Draft {
  readonly value: Value;
  /** The value as it was read, with the node's creation and version. */
  readonly read: { readonly value: Value; readonly created: string; readonly version: number };
}

const drafts = new Map<string, Draft>();

function askBeforeLeaving(event: Event): void {
  const all = [...drafts.values()];
  if (all.some(({ value, read }) => value.content !== read.value.content)) event.preventDefault();
}

export function useDraft(path: string): [Draft | undefined, (draft: Draft | undefined) => void] {
  const [draft, setDraft] = useState(drafts.get(path));
  const keep = (edited: Draft | undefined): void => {
    addEventListener("beforeunload", askBeforeLeaving);
    if (edited === undefined) drafts.delete(path);
    else drafts.set(path, edited);
    setDraft(edited);
  };
  return [draft, keep];
}
