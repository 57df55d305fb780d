/** Creates a child of a node. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { hrefOf, navigate } from "../kit/address.ts";
import { Button } from "../kit/button.tsx";
import { Checkbox } from "../kit/checkbox.tsx";
import { Dialog } from "../kit/dialog.tsx";
import { Plain, Problem, announce } from "../kit/text.tsx";
import { useAction } from "../kit/use-action.ts";
import { prefixOf } from "./node-path.ts";

export function CreateDialog(props: { parent: string; onClose: () => void }): JSX.Element {
  const [name, setName] = useState("");
  const [content, setContent] = useState("");
  const [isSequential, setSequential] = useState(false);
  const [isOpen, setOpen] = useState(false);
  const creating = useAction("createNode");
  const create = async (): Promise<void> => {
    const path = prefixOf(props.parent) + name;
    const value = { encoding: "text", content } as const;
    const made = await creating.run({ path, value, isSequential, isOpen });
    if (made === undefined) return;
    announce(`Created ${made.path}`);
    navigate(hrefOf("tree", made.path));
  };
  return (
    <Dialog
      title={
        <>
          New child of <Plain text={props.parent} />
        </>
      }
      isSent={creating.isRunning}
      onClose={props.onClose}
      onSubmit={() => void create()}
      actions={
        <Button look="primary" blockedBy={creating.isRunning ? "Creating" : null}>
          Create
        </Button>
      }
    >
      <fieldset class="stack" disabled={creating.isRunning}>
        <label class="field">
          Name
          <input
            required
            spellcheck={false}
            onInput={(event) => setName(event.currentTarget.value)}
          />
        </label>
        <label class="field">
          Value
          <textarea
            rows={5}
            spellcheck={false}
            onInput={(event) => setContent(event.currentTarget.value)}
          />
        </label>
        <Checkbox label="Append a sequence number" isOn={isSequential} onChange={setSequential} />
        <Checkbox
          label="Open to anyone, instead of the parent's ACL"
          isOn={isOpen}
          onChange={setOpen}
        />
      </fieldset>
      <Problem of={creating.failure} />
    </Dialog>
  );
}
