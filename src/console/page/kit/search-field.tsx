/** The search field of a page. The key `/` leads to it. */
import type { JSX } from "preact";
import { useRef } from "preact/hooks";
import { useShortcut } from "./use-shortcut.ts";

interface Props {
  readonly label: string;
  readonly value: string;
  readonly onInput: (text: string) => void;
}

export function SearchField({ label, value, onInput }: Props): JSX.Element {
  const field = useRef<HTMLInputElement | null>(null);
  useShortcut("/", () => {
    field.current?.focus();
    field.current?.select();
  });
  return (
    <input
      ref={field}
      class="grow"
      type="search"
      aria-label={label}
      placeholder={label}
      spellcheck={false}
      value={value}
      onInput={(event) => onInput(event.currentTarget.value)}
    />
  );
}
