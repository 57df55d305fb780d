/** A button that stays focusable when disabled, and shows the reason in a tooltip. */
import type { ComponentChildren, JSX } from "preact";
import { useId } from "preact/hooks";
import type { Permission } from "../../api/call.ts";
import { useSession } from "./session.ts";

interface Props {
  readonly children: ComponentChildren;
  /** Without it, the button submits its form. */
  readonly onClick?: () => void;
  readonly look?: "primary" | "danger" | "quiet";
  readonly needs?: Permission;
  /** Another reason why it cannot be used now. */
  readonly blockedBy?: string | null | undefined;
  readonly label?: string;
}

export function Button({ children, onClick, look, needs, blockedBy, label }: Props): JSX.Element {
  const { lacks } = useSession();
  const id = useId();
  const reason = (needs && lacks[needs]) ?? blockedBy ?? null;
  const click = (event: Event): void => {
    // `onClick` may render a submit button into this element before the browser acts on the click.
    if (reason !== null || onClick !== undefined) event.preventDefault();
    if (reason === null) onClick?.();
  };
  return (
    <span class="hinted">
      <button
        type={onClick === undefined ? "submit" : "button"}
        class={look}
        aria-label={label}
        aria-disabled={reason !== null}
        aria-describedby={reason === null ? undefined : id}
        onClick={click}
      >
        {children}
      </button>
      {reason !== null && (
        <span id={id} role="tooltip">
          {reason}
        </span>
      )}
    </span>
  );
}
