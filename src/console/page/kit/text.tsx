/** Shows names, times, failures and unknown values in the same way on every page. */
import type { JSX } from "preact";
import { HIDDEN_CHARACTER, formatDuration, markOf } from "../../../base/index.ts";
import type { Unavailable } from "../../api/call.ts";
import type { Failure } from "./request.ts";

/** Characters that are invisible, or that change the order of the text around them. */
const MISLEADING = new RegExp(String.raw`([^\P{Cc}\t\n]|${HIDDEN_CHARACTER.source})`, "u");
/** Beyond this number, such characters are still replaced, but get no element of their own. */
const MARKS_MAX = 200;

/** Shows untrusted text, such as a name or a value, with misleading characters escaped. */
export function Plain({ text }: { readonly text: string }): JSX.Element {
  const parts = text.split(MISLEADING).map((part, at) => (at % 2 === 0 ? part : markOf(part)));
  const mark = (part: string, index: number) =>
    index % 2 === 0 ? part : <span class="escaped">{part}</span>;
  return <bdi class="plain">{parts.length > 2 * MARKS_MAX ? parts.join("") : parts.map(mark)}</bdi>;
}

export function isUnknown(value: unknown): value is Unavailable {
  return typeof value === "object" && value !== null && "unknown" in value;
}

/** Shows why something is not known. */
export function UnavailableReason({ value }: { readonly value: Unavailable }): JSX.Element {
  return <span class="unknown">{value.unknown}</span>;
}

/** Shows a failure, if there is one. */
export function Problem({ of }: { readonly of: Failure | undefined }): JSX.Element | null {
  if (of === undefined) return null;
  return (
    <p class="problem" role="alert">
      <Plain text={of.message} />
    </p>
  );
}

/** Warns that the data below is old, if a call has a `staleSinceMs`. */
export function Stale({ sinceMs }: { readonly sinceMs: number | null }): JSX.Element | null {
  if (sinceMs === null) return null;
  return (
    <p class="note warn" role="status">
      The data below is out of date. Last updated <Time ms={sinceMs} />.
    </p>
  );
}

/** Shows a timestamp in the browser's time zone, or as a relative time. */
export function Time({ ms, ago = false }: { readonly ms: number; ago?: boolean }): JSX.Element {
  const date = new Date(ms);
  const passedMs = Date.now() - ms;
  const since = passedMs < 1000 ? "just now" : `${formatDuration(passedMs)} ago`;
  const local = date.toLocaleString(undefined, { dateStyle: "medium", timeStyle: "medium" });
  return (
    <time dateTime={date.toISOString()} title={date.toISOString()}>
      {ago ? since : local}
    </time>
  );
}

/** Tells the users of screen readers about a result that does not move the focus. */
export function announce(text: string): void {
  document.getElementById("announcer")?.replaceChildren(text);
}
