/** The Clients page: the sessions of all servers. The filter is a part of the address. */
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { countOf, formatCount } from "../../../base/index.ts";
import type { ClientsView, SessionOrder, ListedSession } from "../../api/clients.ts";
import { hrefOf, navigate, type Route } from "../kit/address.ts";
import { Button } from "../kit/button.tsx";
import { Gaps } from "../kit/gaps.tsx";
import { Pagination } from "../kit/pagination.tsx";
import { SearchField } from "../kit/search-field.tsx";
import { Problem, Stale, Time } from "../kit/text.tsx";
import { EndDialog } from "./end-dialog.tsx";
import { Holders, useLockAt } from "./holders.tsx";
import { SessionTable } from "./session-table.tsx";
import { useSessionPages, type SessionPages } from "./use-session-pages.ts";

/** Debounce time: each filter makes all servers scan their sessions. */
const DEBOUNCE_MS = 250;

const orders: Readonly<Record<SessionOrder, string>> = {
  address: "address",
  session: "session id",
  server: "server",
  timeout: "longest timeout",
  ephemerals: "most ephemerals",
  watches: "most watches",
  requests: "most requests",
};

export function ClientsPage({ route }: { readonly route: Route }): JSX.Element {
  const filter = route.query.get("filter") ?? "";
  const [typed, setTyped] = useTypedFilter(filter);
  const [sort, setSort] = useState<SessionOrder>("address");
  const [plan, setPlan] = useState<ListedSession | null>(null);
  const summary = useRef<HTMLHeadingElement | null>(null);
  const pages = useSessionPages(filter, sort);
  const { result: view, failure, reload } = pages;
  const lock = useLockAt(view?.filteredPath ?? null);
  const showWatchers = (): void => {
    setTyped("");
    setSort("watches");
  };
  const ended = (): void => {
    setPlan(null);
    reload();
    // The button that opened the dialog goes with its row.
    setTimeout(() => summary.current?.focus());
  };
  return (
    <section class="card stack clients" aria-labelledby="clients-summary">
      <div class="row">
        <h2 ref={summary} id="clients-summary" tabIndex={-1}>
          {view ? summaryOf(view) : failure ? "Sessions" : "Loading…"}
        </h2>
        <SearchField
          label="Address, session, identity or ephemeral path"
          value={typed}
          onInput={setTyped}
        />
        <SortField sort={sort} onSort={setSort} />
      </div>
      <Problem of={failure} />
      <Stale sinceMs={pages.staleSinceMs} />
      {view && (
        <>
          <Notices view={view} onShowWatchers={showWatchers} />
          <Gaps of={view.gaps} />
          {lock && <Holders lock={lock} />}
          {pages.heldMs !== null && (
            <p class="note">
              This ranking is from <Time ms={pages.heldMs} />. Only its first page is refreshed.
            </p>
          )}
          {view.sessions.length > 0 ? (
            <SessionTable view={view} lock={lock} sort={sort} onSort={setSort} onEnd={setPlan} />
          ) : (
            <p class="weak empty">{emptyText(view)}</p>
          )}
          <Footer view={view} pages={pages} />
        </>
      )}
      {plan && <EndDialog session={plan} onClose={() => setPlan(null)} onEnded={ended} />}
    </section>
  );
}

/** Keeps the search field and the address in step. */
function useTypedFilter(filter: string): readonly [string, (text: string) => void] {
  const [typed, setTyped] = useState<string | null>(null);
  useEffect(() => {
    if (typed === null) return undefined;
    const timer = setTimeout(() => {
      navigate(hrefOf("clients", "/", typed === "" ? {} : { filter: typed }), { replace: true });
      setTyped((newest) => (newest === typed ? null : newest));
    }, DEBOUNCE_MS);
    return () => clearTimeout(timer);
  }, [typed]);
  return [typed ?? filter, setTyped];
}

function SortField({
  sort,
  onSort,
}: {
  sort: SessionOrder;
  onSort: (order: SessionOrder) => void;
}): JSX.Element {
  return (
    <label>
      Sort by
      <select value={sort} onChange={(event) => onSort(event.currentTarget.value as SessionOrder)}>
        {Object.entries(orders).map(([order, text]) => (
          <option value={order}>{text}</option>
        ))}
      </select>
    </label>
  );
}

function Footer({ view, pages }: { view: ClientsView; pages: SessionPages }): JSX.Element {
  const { skipped, hasNext, isCurrent, turn } = pages;
  return (
    <>
      {view.isRanking && view.next !== null && !hasNext && (
        <p class="note">The ranking ends here. To see the others, filter or sort by address.</p>
      )}
      <Pagination
        skipped={skipped}
        shown={isCurrent ? view.sessions.length : 0}
        total={view.matching}
        hasNext={hasNext}
        onTurn={turn}
      />
    </>
  );
}

function Notices(props: { view: ClientsView; onShowWatchers: () => void }): JSX.Element {
  const { manyWatches, unconnected, isComplete } = props.view;
  const have = (count: number) => countOf(count, "session has", "sessions have");
  return (
    <>
      {manyWatches.sessions > 0 && (
        <div class="note warn row">
          <span class="grow">
            {have(manyWatches.sessions)} more than {formatCount(manyWatches.above)} watches. Watches
            take memory, and a client sends them all again when it reconnects.
          </span>
          <Button onClick={props.onShowWatchers}>Show</Button>
        </div>
      )}
      {unconnected > 0 && isComplete && (
        <p class="note">
          {have(unconnected)} no connection. Such a session keeps its ephemeral znodes and locks
          until it expires.
        </p>
      )}
    </>
  );
}

function summaryOf({ total, matching, isComplete, gaps }: ClientsView): string {
  if (total === 0 && (!isComplete || gaps.length > 0)) return "Sessions";
  const all = countOf(total, "session");
  return matching === total ? all : `${formatCount(matching)} of ${all}`;
}

function emptyText({ total, matching, gaps }: ClientsView): string {
  if (matching > 0) return "The sessions of this page have ended.";
  if (total > 0) return "No session matches the filter. It may have ended.";
  return gaps.length > 0 ? "No server has listed a session." : "No client is connected.";
}
