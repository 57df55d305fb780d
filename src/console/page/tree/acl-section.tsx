/** Shows a node's ACL, and edits it with optimistic locking. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { AclEntry, NodeView } from "../../api/tree.ts";
import { Button } from "../kit/button.tsx";
import { Checkbox } from "../kit/checkbox.tsx";
import { Dialog } from "../kit/dialog.tsx";
import { UnavailableReason, Plain, Problem, announce, isUnknown } from "../kit/text.tsx";
import { useAction } from "../kit/use-action.ts";
import { Conflict, isOutdated, type Revision } from "./conflict.tsx";
import { mergeAcls } from "./merge.ts";

const PERMS = Object.entries({ c: "create", d: "delete", r: "read", w: "write", a: "admin" });
const EXAMPLES = new Map([
  ["world", "anyone"],
  ["digest", "user:hash"],
  ["ip", "10.0.0.0/8"],
  ["sasl", "user"],
  ["x509", "CN=name"],
]);

interface Props {
  readonly node: NodeView;
  readonly onSaved: () => void;
}

interface ReadAcl extends Revision {
  readonly acl: readonly AclEntry[];
}

export function AclSection({ node, onSaved }: Props): JSX.Element {
  const [opened, setOpened] = useState<ReadAcl | null>(null);
  const { path, acl, created, aclVersion: version } = node;
  const closed = isUnknown(acl) ? acl.unknown : null;
  const present = isUnknown(acl) ? null : { acl, created, version };
  return (
    <section class="stack part" aria-label="ACL">
      <div class="row">
        <h3 class="grow">ACL</h3>
        <Button needs="edit" blockedBy={closed} onClick={() => setOpened(present)}>
          Edit ACL…
        </Button>
      </div>
      {isUnknown(acl) ? <UnavailableReason value={acl} /> : <Entries acl={acl} />}
      {opened && (
        <AclDialog {...{ path, opened, present, onSaved }} onClose={() => setOpened(null)} />
      )}
    </section>
  );
}

function Entries({ acl }: Pick<ReadAcl, "acl">): JSX.Element {
  return (
    <>
      {acl.map(({ scheme, id, perms }) => (
        <div class="row">
          <code>
            <Plain text={`${scheme}:${id}`} />
          </code>
          {PERMS.map(
            ([letter, name]) => perms.includes(letter) && <span class="badge">{name}</span>,
          )}
        </div>
      ))}
    </>
  );
}

interface DialogProps {
  readonly path: string;
  /** The ACL when the dialog was opened. */
  readonly opened: ReadAcl;
  /** Null if it can no longer be read. */
  readonly present: ReadAcl | null;
  readonly onSaved: () => void;
  readonly onClose: () => void;
}

function AclDialog({ path, opened, present, onSaved, onClose }: DialogProps): JSX.Element {
  const [read, setRead] = useState(opened);
  const [acl, setAcl] = useState(opened.acl);
  const { run, stop, isRunning, failure } = useAction("setAcl");
  const save = async ({ created, version }: Revision): Promise<void> => {
    if ((await run({ path, created, version, acl: [...acl] })) === undefined) return;
    announce("The ACL is saved");
    onSaved();
    onClose();
  };
  const theirs = present && !isRunning && isOutdated(read, present, failure) ? present : null;
  const merged = theirs && mergeAcls({ base: read.acl, mine: acl, theirs: theirs.acl });
  const adopt = (edited: readonly AclEntry[], base: ReadAcl): void => {
    stop();
    setAcl(edited);
    setRead(base);
    announce("Merged. Review the ACL, and save it");
  };
  const isOpen = acl.some(({ scheme, perms }) => scheme === "world" && perms.includes("a"));
  return (
    <Dialog
      title={
        <>
          ACL of <Plain text={path} />
        </>
      }
      isSent={isRunning}
      onClose={onClose}
      onSubmit={() => void save(read)}
      actions={
        <Button look="primary" blockedBy={isRunning ? "Saving" : null}>
          Save if still version {read.version}
        </Button>
      }
    >
      <fieldset class="stack" disabled={isRunning}>
        {acl.map((entry, index) => (
          <EntryFields
            entry={entry}
            number={index + 1}
            onEdit={(edited) => setAcl(edited ? acl.with(index, edited) : acl.toSpliced(index, 1))}
          />
        ))}
        <Button onClick={() => setAcl([...acl, { scheme: "digest", id: "", perms: "r" }])}>
          Add an entry
        </Button>
      </fieldset>
      {!isOpen && (
        <p class="note warn">
          Only identities with the admin permission can change this ACL again. You may lock the
          console out.
        </p>
      )}
      <Problem of={failure} />
      {theirs && (
        <Conflict
          subject="ACL"
          read={read}
          present={theirs}
          onMerge={merged && (() => adopt(merged, theirs))}
          onOverwrite={() => void save(theirs)}
        >
          <Entries acl={theirs.acl} />
        </Conflict>
      )}
    </Dialog>
  );
}

interface EntryProps {
  readonly entry: AclEntry;
  readonly number: number;
  /** Null removes the entry. */
  readonly onEdit: (entry: AclEntry | null) => void;
}

function EntryFields({ entry, number, onEdit }: EntryProps): JSX.Element {
  const { perms } = entry;
  const toggle = (letter: string): void => {
    onEdit({
      ...entry,
      perms: perms.includes(letter) ? perms.replace(letter, "") : perms + letter,
    });
  };
  return (
    <fieldset class="row part" aria-label={`Entry ${number}`}>
      <input
        aria-label="Scheme"
        size={7}
        value={entry.scheme}
        onInput={(event) => onEdit({ ...entry, scheme: event.currentTarget.value })}
      />
      <input
        class="grow"
        aria-label="Identity"
        placeholder={EXAMPLES.get(entry.scheme) ?? ""}
        value={entry.id}
        onInput={(event) => onEdit({ ...entry, id: event.currentTarget.value })}
      />
      <Button look="quiet" label={`Remove entry ${number}`} onClick={() => onEdit(null)}>
        Remove
      </Button>
      <div class="row scope">
        {PERMS.map(([letter, name]) => (
          <Checkbox label={name} isOn={perms.includes(letter)} onChange={() => toggle(letter)} />
        ))}
      </div>
    </fieldset>
  );
}
