/** Moves the leadership to the member that the user chooses and confirms. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { HandOverChoice, OverviewView } from "../../api/overview.ts";
import { Button } from "../kit/button.tsx";
import { Dialog } from "../kit/dialog.tsx";
import { Problem, announce, isUnknown } from "../kit/text.tsx";
import { useAction } from "../kit/use-action.ts";

interface Props {
  readonly offer: OverviewView["handOver"];
  readonly onDone: () => void;
}

export function HandOver({ offer, onDone }: Props): JSX.Element {
  // The dialog keeps the choice that it was opened with, so that nothing changes under a click.
  const [choice, setChoice] = useState<HandOverChoice | null>(null);
  const close = (): void => {
    setChoice(null);
    onDone();
  };
  return (
    <>
      <Button
        needs="edit"
        blockedBy={isUnknown(offer) ? offer.unknown : null}
        onClick={() => setChoice(isUnknown(offer) ? null : offer)}
      >
        Transfer leadership…
      </Button>
      {choice && <Confirmation choice={choice} onClose={close} />}
    </>
  );
}

function Confirmation(props: { choice: HandOverChoice; onClose: () => void }): JSX.Element {
  const { leader, targets } = props.choice;
  const [target, setTarget] = useState(targets.find((it) => it.hindrance === null)?.id ?? leader);
  const { run, isRunning, failure } = useAction("handOver");
  const handOver = async (): Promise<void> => {
    const done = await run({ leader, target });
    if (done === undefined) return;
    announce(`Server ${done.leader} is now the leader`);
    props.onClose();
  };
  return (
    <Dialog
      title="Transfer leadership"
      isSent={isRunning}
      onClose={props.onClose}
      onSubmit={() => void handOver()}
      actions={
        <Button look="primary" blockedBy={isRunning ? "Transferring" : null}>
          Transfer to server {target}
        </Button>
      }
    >
      <p>
        Server {leader} becomes a follower. Requests pause briefly. Sessions and watches are
        preserved.
      </p>
      <fieldset class="overview-targets" disabled={isRunning}>
        <legend>New leader</legend>
        {targets.map(({ id, hindrance: blocker }) => (
          <label key={id}>
            <input
              type="radio"
              name="target"
              checked={id === target}
              disabled={blocker !== null}
              onChange={() => setTarget(id)}
            />
            Server {id} {blocker !== null && <span class="unknown">{blocker}</span>}
          </label>
        ))}
      </fieldset>
      <Problem of={failure} />
    </Dialog>
  );
}
