/**
 * Pages through the sessions. A stable order is read page by page. A ranking arrives whole, and
 * stands still beyond its first page, so that no session is repeated or skipped.
 */
import { useState } from "preact/hooks";
import type { ClientsView, SessionOrder } from "../../api/clients.ts";
import { useCall, type CallState } from "../kit/use-call.ts";

const EVERY_MS = 3000;

export interface SessionPages extends CallState<ClientsView> {
  /** The number of sessions on the pages before. The result has only those of this page. */
  readonly skipped: number;
  readonly hasNext: boolean;
  /** When the ranking began to stand still; null while the list is refreshed. */
  readonly heldMs: number | null;
  readonly turn: (step: -1 | 1) => void;
}

/** What a page after the first is read from. */
type Place = { readonly after: string } | { readonly held: ClientsView; readonly heldMs: number };

export function useSessionPages(filter: string, sort: SessionOrder): SessionPages {
  const list = JSON.stringify([filter, sort]);
  const [paging, setPaging] = useState({ list, places: [] as readonly Place[] });
  if (paging.list !== list) setPaging({ list, places: [] });
  const places = paging.list === list ? paging.places : [];
  const place = places.at(-1) ?? { after: "" };
  const isHeld = "held" in place;
  const asked = useCall("clients", isHeld ? null : { filter, sort, ...place }, {
    everyMs: EVERY_MS,
  });
  const view = isHeld ? place.held : asked.result;
  const isCurrent = isHeld || asked.isCurrent;
  const turn = (step: -1 | 1): void => {
    if (!isCurrent || view === undefined) return;
    const heldMs = asked.staleSinceMs ?? Date.now();
    const next = view.isRanking ? { held: view, heldMs } : { after: view.next ?? "" };
    setPaging({
      list,
      places: step < 0 ? places.slice(0, -1) : [...places, isHeld ? place : next],
    });
  };
  const reload = (): void => {
    if (isHeld) setPaging({ list, places: [] });
    asked.reload();
  };
  // Nothing is asked while a ranking stands still, so an earlier failure would never end.
  const state = isHeld
    ? { ...asked, failure: undefined, staleSinceMs: null, heldMs: place.heldMs }
    : { ...asked, heldMs: null };
  return { ...state, ...cutPage(view, places.length), isCurrent, turn, reload };
}

function cutPage(
  view: ClientsView | undefined,
  index: number,
): Pick<SessionPages, "result" | "skipped" | "hasNext"> {
  if (view === undefined) return { result: view, skipped: 0, hasNext: false };
  const { sessions, pageSize, matching, next } = view;
  const from = index * pageSize;
  if (view.isRanking) {
    const to = from + pageSize;
    const result = { ...view, sessions: sessions.slice(from, to) };
    return { result, skipped: from, hasNext: to < sessions.length };
  }
  // Sessions of the pages before may have begun or ended since.
  const others = Math.max(0, matching - sessions.length);
  const skipped = next === null && index > 0 ? others : Math.min(from, others);
  return { result: view, skipped, hasNext: next !== null };
}
