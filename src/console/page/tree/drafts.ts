/** Keeps edited values and saves them, also while the user looks at other nodes. */
import { useLayoutEffect, useState } from "preact/hooks";
import type { Value } from "../../api/tree.ts";
import { Failure, request } from "../kit/request.ts";
import { announce } from "../kit/text.tsx";
import type { Revision } from "./conflict.tsx";
import { isSameValue } from "./merge.ts";

export interface Draft {
  readonly value: Value;
  /** What the edit is based on. */
  readonly read: Revision & { readonly value: Value };
  readonly isSaving?: boolean;
  /** Why the last save has failed. */
  readonly failure?: Failure;
}

const drafts = new Map<string, Draft>();
const listeners = new Set<() => void>();

/** Returns the drafts by their paths, and renders the component when one changes. */
export function useDrafts(): ReadonlyMap<string, Draft> {
  const [, setChanges] = useState(0);
  useLayoutEffect(() => {
    const listener = (): void => setChanges((count) => count + 1);
    listeners.add(listener);
    return () => listeners.delete(listener);
  }, []);
  return drafts;
}

export function setDraft(path: string, draft: Draft | undefined): void {
  addEventListener("beforeunload", askBeforeLeaving);
  if (draft === undefined) drafts.delete(path);
  else drafts.set(path, draft);
  for (const listener of listeners) listener();
}

/**
 * Text that is typed meanwhile stays as a draft of the new version.
 *
 * @param replaced - the version to replace. @default the one that the edit is based on
 */
export async function saveDraft(path: string, replaced?: Revision): Promise<void> {
  const draft = drafts.get(path);
  if (draft === undefined || draft.isSaving === true) return;
  const { value, read } = draft;
  const { created, version } = replaced ?? read;
  const typed = (): Value => drafts.get(path)?.value ?? value;
  setDraft(path, { value, read, isSaving: true });
  try {
    for await (const saved of request("setValue", { path, created, version, value })) {
      const next = { value: typed(), read: { value, created, version: saved.version } };
      setDraft(path, isSameValue(next.value, value) ? undefined : next);
      announce(`Saved as version ${saved.version}`);
    }
  } catch (error) {
    setDraft(path, { value: typed(), read, failure: Failure.of(error) });
  }
}

function askBeforeLeaving(event: Event): void {
  const isUnsaved = ({ value, read, isSaving = false }: Draft): boolean => {
    return isSaving || !isSameValue(value, read.value);
  };
  if ([...drafts.values()].some(isUnsaved)) event.preventDefault();
}
