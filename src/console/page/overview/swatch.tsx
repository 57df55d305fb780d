/** The colour that a member has in all plots. */
import type { JSX } from "preact";

/** As many as `overview.css` has. */
const COLOURS = 7;

export function Swatch({ index }: { readonly index: number }): JSX.Element {
  return <span class="overview-swatch" style={{ color: `var(--member-${index % COLOURS})` }} />;
}
