/** Counts a subtree, and deletes exactly what was counted. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { countOf, formatCount } from "../../../base/index.ts";
import type { DeletionPlan } from "../../api/tree.ts";
import { hrefOf, navigate } from "../kit/address.ts";
import { Button } from "../kit/button.tsx";
import { Dialog } from "../kit/dialog.tsx";
import { Plain, Problem, announce } from "../kit/text.tsx";
import { useAction } from "../kit/use-action.ts";
import { useCall } from "../kit/use-call.ts";
import { parentOf } from "./node-path.ts";

export function DeleteDialog({
  path,
  onClose,
}: {
  path: string;
  onClose: () => void;
}): JSX.Element {
  const { result: counted, failure, reload } = useCall("previewDeletion", { path });
  // After a failure, the user must confirm a new count.
  const [refused, setRefused] = useState<DeletionPlan>();
  const plan = counted === refused ? undefined : counted;
  const [typed, setTyped] = useState("");
  const deleting = useAction("deleteNodes");
  const remove = async (): Promise<void> => {
    if (plan === undefined) return;
    const done = await deleting.run({ path, fingerprint: plan.fingerprint });
    if (done === undefined) {
      setRefused(plan);
      setTyped("");
      reload();
      return;
    }
    announce(`Deleted ${countOf(done.deleted, "znode")}`);
    onClose();
    navigate(hrefOf("tree", parentOf(path)));
  };
  const { nodes = 0, ephemerals = 0 } = plan ?? {};
  // Confirm by count: the name may be untypable, and this makes the user read the count.
  const isConfirmed = nodes === 1 || typed.replace(/\D/gu, "") === String(nodes);
  const reasons = [
    plan === undefined && "The znodes have not been counted yet",
    !isConfirmed && "Type the number first",
    deleting.isRunning && "Deleting",
  ];
  return (
    <Dialog
      title={
        <>
          Delete <Plain text={path} />
        </>
      }
      isSent={deleting.isRunning}
      onClose={onClose}
      onSubmit={() => void remove()}
      actions={
        <Button look="danger" blockedBy={reasons.find((reason) => reason !== false)}>
          Delete {plan && countOf(nodes, "znode")}
        </Button>
      }
    >
      {plan === undefined && failure === undefined && <p>Counting…</p>}
      {plan && <p>This deletes {countOf(nodes, "znode")}. Only a backup can restore the data.</p>}
      {ephemerals > 0 && (
        <p class="note warn">
          Ephemeral znodes: {formatCount(ephemerals)}. Their clients may hold locks through them,
          and may not notice the loss.
        </p>
      )}
      {nodes > 1 && (
        <label class="field">
          Type the number of znodes to confirm
          <input inputMode="numeric" onInput={(event) => setTyped(event.currentTarget.value)} />
        </label>
      )}
      <Problem of={deleting.failure ?? failure} />
    </Dialog>
  );
}
