/** The table of sessions. On a phone, each row is a block with its labels. */
import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import { countOf, formatCount, formatDuration } from "../../../base/index.ts";
import type { ClientsView, SessionOrder, ListedSession } from "../../api/clients.ts";
import type { RecipeView } from "../../api/recipes.ts";
import { Button } from "../kit/button.tsx";
import { Plain } from "../kit/text.tsx";
import { useCall } from "../kit/use-call.ts";
import { EphemeralList } from "./ephemeral-list.tsx";
import { roleIn } from "./holders.tsx";

interface Props {
  readonly view: ClientsView;
  /** The lock that the filter names. */
  readonly lock: RecipeView | null;
  readonly sort: SessionOrder;
  readonly onSort: (order: SessionOrder) => void;
  readonly onEnd: (session: ListedSession) => void;
}

const COLUMN_COUNT = 10;

export function SessionTable({ view, lock, sort, onSort, onEnd }: Props): JSX.Element {
  const heading = (title: string, order: SessionOrder, isNumeric = true): JSX.Element => {
    const direction = isNumeric && order !== "server" ? "descending" : "ascending";
    return (
      <th
        class={isNumeric ? "number" : undefined}
        aria-sort={order === sort ? direction : undefined}
      >
        {/* The keyboard has the list "Sort by" for this. */}
        <button type="button" tabIndex={-1} onClick={() => onSort(order)}>
          {title}
        </button>
      </th>
    );
  };
  return (
    <table aria-label="Sessions">
      <thead>
        <tr>
          {heading("Session", "session", false)}
          {heading("Address", "address", false)}
          <th>Identities</th>
          {heading("Server", "server")}
          {heading("Timeout", "timeout")}
          {heading("Ephemerals", "ephemerals")}
          {heading("Watches", "watches")}
          {heading("Requests/s", "requests")}
          <th>Last operation</th>
          <th>
            <span class="unseen">Action</span>
          </th>
        </tr>
      </thead>
      <tbody>
        {view.sessions.map((session) => (
          <Row key={session.id} session={session} view={view} lock={lock} onEnd={onEnd} />
        ))}
      </tbody>
    </table>
  );
}

function Row(
  props: { session: ListedSession } & Pick<Props, "view" | "lock" | "onEnd">,
): JSX.Element {
  const { session, view, onEnd } = props;
  const { id, identities, ephemerals, watches, perSecond, timeoutMs, lastOperation } = session;
  const [chosen, setChosen] = useState<boolean | null>(null);
  // A link from the tree finds one session, whose nodes are of interest.
  const isOpen = (chosen ?? view.matching === 1) && (ephemerals ?? 0) > 0;
  const isMany = (watches ?? 0) > view.manyWatches.above;
  return (
    <>
      <tr class={isOpen ? "is-open" : undefined}>
        <Name session={session} own={view.own} role={roleIn(props.lock, id)} />
        <td class="client-address">
          <Address session={session} isComplete={view.isComplete} />
        </td>
        <Cell label="Identities" class="client-identities">
          {identities?.length === 0 ? (
            <span class="weak">anonymous</span>
          ) : (
            identities?.map((text) => (
              <div>
                <Plain text={text} />
              </div>
            ))
          )}
        </Cell>
        <Cell label="Server">{session.serverId}</Cell>
        <Cell label="Timeout">{timeoutMs && formatDuration(timeoutMs)}</Cell>
        <Cell label="Ephemerals">
          {ephemerals && (
            <button
              type="button"
              class="quiet"
              aria-label={`${countOf(ephemerals, "ephemeral znode")} of ${id}`}
              aria-expanded={isOpen}
              onClick={() => setChosen(!isOpen)}
            >
              {formatCount(ephemerals)}
            </button>
          )}
        </Cell>
        <Cell label="Watches">
          {watches && <span class={isMany ? "badge warn" : undefined}>{formatCount(watches)}</span>}
        </Cell>
        <Cell label="Requests/s">
          {perSecond && (perSecond < 10 ? perSecond : formatCount(perSecond))}
        </Cell>
        <Cell label="Last operation" class="client-operation">
          {lastOperation && view.operationTitles[lastOperation]}
        </Cell>
        <td class="client-action">
          <Button
            look="quiet"
            needs="edit"
            blockedBy={view.cannotEnd}
            label={`End session ${id}`}
            onClick={() => onEnd(session)}
          >
            End session…
          </Button>
        </td>
      </tr>
      {isOpen && <Nodes session={session} />}
    </>
  );
}

function Name(props: {
  session: ListedSession;
  own: string | null;
  role: string | null;
}): JSX.Element {
  const { session, own, role } = props;
  return (
    <th scope="row" class="mono">
      {session.id} {session.isLocal && <span class="badge">local</span>}{" "}
      {role !== null && <span class="badge good">{role}</span>}{" "}
      {session.id === own && <span class="badge accent">this console</span>}
    </th>
  );
}

function Address(props: { session: ListedSession; isComplete: boolean }): JSX.Element {
  const { address } = props.session;
  if (address === null && props.isComplete) return <span class="badge warn">no connection</span>;
  if (address === null) return <span class="unknown">not on any reachable server</span>;
  return (
    <span class="mono">
      <Plain text={address} />
    </span>
  );
}

/** An empty cell is unknown. The reason stands above the table. */
function Cell(props: { label: string; class?: string; children: ComponentChildren }): JSX.Element {
  return (
    <td class={props.class ?? "number"} data-label={props.label}>
      {props.children ?? (
        <span class="weak" role="img" aria-label="unknown">
          –
        </span>
      )}
    </td>
  );
}

function Nodes({ session }: { readonly session: ListedSession }): JSX.Element {
  const asked = useCall("ephemerals", { session: session.id }, { everyMs: 5000 });
  return (
    <tr class="client-nodes">
      <td colSpan={COLUMN_COUNT}>
        <EphemeralList asked={asked} />
      </td>
    </tr>
  );
}
