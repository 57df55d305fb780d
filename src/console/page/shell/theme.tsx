/** Lets the user choose light or dark. The default is the system's setting. */
import type { JSX } from "preact";

export function applyTheme(): void {
  document.documentElement.dataset["theme"] = localStorage.getItem("theme") ?? "system";
}

export function ThemeChoice(): JSX.Element {
  const choose = (theme: string): void => {
    localStorage.setItem("theme", theme);
    applyTheme();
  };
  return (
    <label>
      Theme
      <select
        value={localStorage.getItem("theme") ?? "system"}
        onChange={(event) => choose(event.currentTarget.value)}
      >
        <option value="system">System</option>
        <option value="light">Light</option>
        <option value="dark">Dark</option>
      </select>
    </label>
  );
}
