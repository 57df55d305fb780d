/** Shows a node's ACL, and edits it with optimistic locking. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { AclEntry, NodeView } from "../../api/tree.ts";
import { Button } from "../kit/button.tsx";
import { Checkbox } from "../kit/checkbox.tsx";
import { Dialog } from "../kit/dialog.tsx";
import { UnavailableReason, Plain, Problem, announce, isUnknown } from "../kit/text.tsx";
import { useAction } from "../kit/use-action.ts";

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

export function AclSection({ node, onSaved }: Props): JSX.Element {
  const [read, setRead] = useState<NodeView | null>(null);
  const { acl } = node;
  const closed = isUnknown(acl) ? acl.unknown : null;
  return (
    <section class="stack part" aria-label="ACL">
      <div class="row">
        <h3 class="grow">ACL</h3>
        <Button needs="edit" blockedBy={closed} onClick={() => setRead(node)}>
          Edit ACL…
        </Button>
      </div>
      {isUnknown(acl) ? (
        <UnavailableReason value={acl} />
      ) : (
        acl.map(({ scheme, id, perms }) => (
          <div class="row">
            <code>
              <Plain text={`${scheme}:${id}`} />
            </code>
            {PERMS.map(
              ([letter, name]) => perms.includes(letter) && <span class="badge">{name}</span>,
            )}
          </div>
        ))
      )}
      {read && <AclDialog node={read} onSaved={onSaved} onClose={() => setRead(null)} />}
    </section>
  );
}

function AclDialog({ node, onSaved, onClose }: Props & { onClose: () => void }): JSX.Element {
  const [acl, setAcl] = useState(isUnknown(node.acl) ? [] : node.acl);
  const saving = useAction("setAcl");
  const save = async (): Promise<void> => {
    const { path, created, aclVersion: version } = node;
    if ((await saving.run({ path, created, version, acl: [...acl] })) === undefined) return;
    announce("The ACL is saved");
    onSaved();
    onClose();
  };
  const isOpen = acl.some(({ scheme, perms }) => scheme === "world" && perms.includes("a"));
  return (
    <Dialog
      title={
        <>
          ACL of <Plain text={node.path} />
        </>
      }
      onClose={onClose}
      onSubmit={() => void save()}
      actions={
        <Button look="primary" blockedBy={saving.isRunning ? "Saving" : null}>
          Save if still version {node.aclVersion}
        </Button>
      }
    >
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
      {!isOpen && (
        <p class="note warn">
          Only identities with the admin permission can change this ACL again. You may lock the
          console out.
        </p>
      )}
      <Problem of={saving.failure} />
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
