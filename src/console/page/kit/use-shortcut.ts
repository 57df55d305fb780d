/** Single keys that act while the user is not typing. They can be turned off. */
import { useEffect, useRef } from "preact/hooks";

const OFF = "shortcuts-off";

export const shortcuts = {
  get areOn(): boolean {
    return localStorage.getItem(OFF) === null;
  },
  set areOn(areOn: boolean) {
    if (areOn) localStorage.removeItem(OFF);
    else localStorage.setItem(OFF, "");
  },
};

export function useShortcut(key: string, act: () => void): void {
  const newest = useRef(act);
  newest.current = act;
  useEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      if (event.key !== key || event.ctrlKey || event.metaKey || event.altKey) return;
      const { target } = event;
      if (target instanceof Element && target.closest("input, textarea, select, dialog")) return;
      if (!shortcuts.areOn) return;
      event.preventDefault();
      newest.current();
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, [key]);
}
