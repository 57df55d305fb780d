/** Shows what ending a session deletes, and asks for confirmation. */
import type { JSX } from "preact";
import { countOf } from "../../../base/index.ts";
import { Button } from "../kit/button.tsx";
import { Dialog } from "../kit/dialog.tsx";
import { Plain, Problem, Stale, announce, isUnknown } from "../kit/text.tsx";
import { useAction } from "../kit/use-action.ts";
import { useCall } from "../kit/use-call.ts";
import { EphemeralList } from "./ephemeral-list.tsx";
import type { ListedSession } from "../../api/clients.ts";

interface Props {
  readonly session: ListedSession;
  readonly onClose: () => void;
  readonly onEnded: () => void;
}

export function EndDialog({ session, onClose, onEnded }: Props): JSX.Element {
  const { id, address, identities, watches } = session;
  const nodes = useCall("ephemerals", { session: id }, { everyMs: 3000 });
  const ending = useAction("endSession");
  const end = async (): Promise<void> => {
    const done = await ending.run({ session: id });
    if (done === undefined) return;
    announce(`Ended the session ${id}, and deleted ${countOf(done.ephemerals, "ephemeral znode")}`);
    onEnded();
  };
  const count = nodes.result === undefined || isUnknown(nodes.result) ? 0 : nodes.result.count;
  const reasons = [
    nodes.result === undefined && "The ephemeral znodes are not listed yet",
    ending.isRunning && "Ending",
  ];
  return (
    <Dialog
      title={`End session ${id}`}
      isSent={ending.isRunning}
      onClose={onClose}
      onSubmit={() => void end()}
      actions={
        <Button look="danger" blockedBy={reasons.find((reason) => reason !== false)}>
          End session
        </Button>
      }
    >
      {address !== null && (
        <p class="mono">
          <Plain text={[address, ...(identities ?? [])].join(" · ")} />
        </p>
      )}
      <p>
        The client sees an expired session
        {(watches ?? 0) > 0 && `, and loses ${countOf(watches ?? 0, "watch", "watches")}`}. Many
        clients then open a new session; some exit.
      </p>
      {count > 0 && (
        <p class="note warn">
          This deletes {countOf(count, "ephemeral znode")}. Locks pass to other clients at once,
          while this client may still act as their holder.
        </p>
      )}
      {nodes.failure === undefined && <Stale sinceMs={nodes.staleSinceMs} />}
      <EphemeralList asked={nodes} />
      <Problem of={ending.failure} />
    </Dialog>
  );
}
