/** Shows a node's value, and edits it with optimistic locking. */
import type { JSX } from "preact";
import { useLayoutEffect, useMemo, useRef } from "preact/hooks";
import type { NodeView } from "../../api/tree.ts";
import { Button } from "../kit/button.tsx";
import { useSession } from "../kit/session.ts";
import { UnavailableReason, Problem, announce, isUnknown } from "../kit/text.tsx";
import { useShortcut } from "../kit/use-shortcut.ts";
import { Conflict, isOutdated } from "./conflict.tsx";
import { saveDraft, setDraft, useDrafts, type Draft } from "./drafts.ts";
import { mergeValues } from "./merge.ts";
import { jsonError } from "./value-forms.ts";
import { ValueView } from "./value-view.tsx";

const ENCODINGS = { text: "", crlf: " · lines end with CR LF", base64: " · Base64 in the editor" };

interface Props {
  readonly path: string;
  /** Null if it does not exist. A draft stays even then. */
  readonly node: NodeView | null;
  readonly onSaved: () => void;
}

export function ValueSection({ path, node, onSaved }: Props): JSX.Element | null {
  const drafts = useDrafts();
  const draft = drafts.get(path);
  const section = useRef<HTMLElement | null>(null);
  const read = readOf(node);
  const mayEdit = useSession().lacks.edit === undefined;
  const edit = (): void => {
    if (mayEdit && read !== null && draft === undefined)
      setDraft(path, { value: read.value, read });
  };
  useShortcut("e", edit);
  const discard = (): void => {
    setDraft(path, undefined);
    section.current?.focus();
  };
  const save = async (replaced?: Draft["read"]): Promise<void> => {
    await saveDraft(path, replaced);
    onSaved();
    if (!drafts.has(path)) section.current?.focus();
  };
  if (node === null && draft === undefined) return null;
  const shown = draft?.read ?? read;
  return (
    <section ref={section} class="stack part" aria-label="Value" tabIndex={-1}>
      <div class="row">
        <h3>Value</h3>
        <span class="weak grow">
          {shown && `version ${shown.version}${ENCODINGS[shown.value.encoding]}`}
        </span>
        {draft === undefined && (
          <Button needs="edit" blockedBy={read ? null : "The value cannot be read"} onClick={edit}>
            Edit value
          </Button>
        )}
      </div>
      {draft && (
        <Editor
          path={path}
          draft={draft}
          present={read}
          onSave={(replaced) => void save(replaced)}
          onDiscard={discard}
        />
      )}
      {!draft &&
        node &&
        (isUnknown(node.value) ? (
          <UnavailableReason value={node.value} />
        ) : (
          <ValueView value={node.value} />
        ))}
    </section>
  );
}

interface EditorProps {
  readonly path: string;
  readonly draft: Draft;
  readonly present: Draft["read"] | null;
  readonly onSave: (replaced?: Draft["read"]) => void;
  readonly onDiscard: () => void;
}

function Editor({ path, draft, present, onSave, onDiscard }: EditorProps): JSX.Element {
  const { value, read, failure, isSaving = false } = draft;
  const field = useRef<HTMLTextAreaElement | null>(null);
  useLayoutEffect(() => {
    // Focus only a new (untouched) draft, so that old drafts do not steal focus from the tree.
    if (value === read.value) field.current?.focus();
  }, []);
  const theirs = present && !isSaving && isOutdated(read, present, failure) ? present : null;
  const merged = useMemo(() => {
    return theirs && mergeValues({ base: read.value, mine: value, theirs: theirs.value });
  }, [read.value, value, theirs?.value]);
  const adopt = (edited: Draft): void => {
    setDraft(path, edited);
    announce("Merged. Review the value, and save it");
    field.current?.focus();
  };
  const blockedBy = isSaving ? "Saving" : null;
  const syntaxError = jsonError(read.value.content) === null ? jsonError(value.content) : null;
  return (
    <>
      <textarea
        ref={field}
        aria-label="New value"
        rows={10}
        spellcheck={false}
        value={value.content}
        onInput={({ currentTarget }) => {
          setDraft(path, { ...draft, value: { ...value, content: currentTarget.value } });
        }}
        onKeyDown={(event) => {
          if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) onSave();
        }}
      />
      <div class="row">
        <Button look="primary" blockedBy={blockedBy} onClick={() => onSave()}>
          {isSaving ? "Saving…" : `Save if still version ${read.version}`}
        </Button>
        <Button blockedBy={blockedBy} onClick={onDiscard}>
          Discard
        </Button>
      </div>
      {syntaxError !== null && (
        <p class="note warn">The value is no longer valid JSON: {syntaxError}</p>
      )}
      <Problem of={failure} />
      {theirs && (
        <Conflict
          subject="value"
          read={read}
          present={theirs}
          onMerge={merged && (() => adopt({ value: merged, read: theirs }))}
          onOverwrite={() => onSave(theirs)}
        >
          <ValueView value={theirs.value} />
        </Conflict>
      )}
    </>
  );
}

function readOf(node: NodeView | null): Draft["read"] | null {
  if (node === null || isUnknown(node.value)) return null;
  return { value: node.value, created: node.created, version: node.version };
}
