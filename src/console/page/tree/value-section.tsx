/** Shows a node's value, and edits it with optimistic locking. */
import type { JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { NodeView } from "../../api/tree.ts";
import { Button } from "../kit/button.tsx";
import { useSession } from "../kit/session.ts";
import { UnavailableReason, Problem, announce, isUnknown } from "../kit/text.tsx";
import { useAction } from "../kit/use-action.ts";
import { useShortcut } from "../kit/use-shortcut.ts";
import { useDraft, type Draft } from "./drafts.ts";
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
  const [draft, setDraft] = useDraft(path);
  const section = useRef<HTMLElement | null>(null);
  const read = readOf(node);
  const mayEdit = useSession().lacks.edit === undefined;
  const edit = (): void => {
    if (mayEdit && read !== null && draft === undefined) setDraft({ value: read.value, read });
  };
  useShortcut("e", edit);
  const end = (): void => {
    setDraft(undefined);
    section.current?.focus();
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
      {draft && <Editor {...{ path, draft, setDraft, onSaved }} present={read} onEnd={end} />}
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

interface EditorProps extends Omit<Props, "node"> {
  readonly draft: Draft;
  readonly setDraft: (draft: Draft) => void;
  readonly present: Draft["read"] | null;
  readonly onEnd: () => void;
}

function Editor({ path, draft, setDraft, present, onSaved, onEnd }: EditorProps): JSX.Element {
  const { value, read } = draft;
  const saving = useAction("setValue");
  const field = useRef<HTMLTextAreaElement | null>(null);
  useLayoutEffect(() => {
    // Focus only a new (untouched) draft, so that old drafts do not steal focus from the tree.
    if (value === read.value) field.current?.focus();
  }, []);
  const save = async (): Promise<void> => {
    if (saving.isRunning) return;
    const saved = await saving.run({ path, created: read.created, version: read.version, value });
    if (saved === undefined) return;
    announce(`Saved as version ${saved.version}`);
    onSaved();
    onEnd();
  };
  const isStale = present?.created !== read.created || present.version !== read.version;
  const rebase = (newer: Draft["read"]): void => {
    saving.stop();
    setDraft({ value, read: newer });
  };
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
          setDraft({ read, value: { ...value, content: currentTarget.value } });
        }}
        onKeyDown={(event) => {
          if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) void save();
        }}
      />
      {syntaxError !== null && (
        <p class="note warn">The value is no longer valid JSON: {syntaxError}</p>
      )}
      <Problem of={saving.failure} />
      {isStale && present !== null && !saving.isRunning && (
        <div class="note warn stack">
          <p role="status">The value changed while you were editing:</p>
          <ValueView value={present.value} />
          <Button onClick={() => rebase(present)}>
            Rebase my edit on version {present.version}
          </Button>
        </div>
      )}
      <div class="row">
        <Button look="primary" onClick={() => void save()}>
          Save if still version {read.version}
        </Button>
        <Button onClick={onEnd}>Discard</Button>
      </div>
    </>
  );
}

function readOf(node: NodeView | null): Draft["read"] | null {
  if (node === null || isUnknown(node.value)) return null;
  return { value: node.value, created: node.created, version: node.version };
}
