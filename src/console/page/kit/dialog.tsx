/** A modal form. It is open while it is rendered, and gives the focus back afterwards. */
import type { ComponentChildren, JSX } from "preact";
import { useId, useLayoutEffect, useRef } from "preact/hooks";
import { Button } from "./button.tsx";

interface Props {
  readonly title: ComponentChildren;
  readonly children: ComponentChildren;
  readonly onClose: () => void;
  readonly onSubmit?: () => void;
  /** The buttons beside Cancel. */
  readonly actions?: ComponentChildren;
  /** True while its change is in progress. The console completes a change that it has received. */
  readonly isSent?: boolean;
}

export function Dialog(props: Props): JSX.Element {
  const { title, children, onClose, onSubmit, actions, isSent = false } = props;
  const dialog = useRef<HTMLDialogElement | null>(null);
  const id = useId();
  useLayoutEffect(() => {
    const element = dialog.current;
    element?.showModal();
    return () => element?.close();
  }, []);
  const submit = (event: Event): void => {
    event.preventDefault();
    onSubmit?.();
  };
  return (
    <dialog ref={dialog} aria-labelledby={id} onCancel={onClose}>
      <form class="stack" onSubmit={submit}>
        <h2 id={id}>{title}</h2>
        {children}
        {isSent && (
          <p class="weak" role="status">
            The change is in progress. Closing this dialog does not cancel it.
          </p>
        )}
        <div class="row actions">
          <Button onClick={onClose}>{actions === undefined || isSent ? "Close" : "Cancel"}</Button>
          {actions}
        </div>
      </form>
    </dialog>
  );
}
