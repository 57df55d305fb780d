/** The events of the ensemble, the newest first. */
import type { JSX } from "preact";
import type { OverviewView } from "../../api/overview.ts";
import { Button } from "../kit/button.tsx";
import { Plain, Time } from "../kit/text.tsx";

interface Props {
  readonly view: Pick<OverviewView, "events" | "hasMoreEvents">;
  readonly onMore: () => void;
}

export function EventSection({ view, onMore }: Props): JSX.Element {
  return (
    <section class="card stack" aria-label="Events">
      <h2>Events</h2>
      {view.events.length === 0 ? (
        <p class="weak">No events yet.</p>
      ) : (
        <ol class="overview-events">
          {view.events.map(({ id, ms, earliestMs, tone, text }) => (
            <li key={id} data-tone={tone}>
              <Timestamp date={new Date(ms)} />
              <span>
                <Plain text={text} />
                {earliestMs !== undefined && (
                  <span class="weak">
                    {" "}
                    (noticed then; it happened after <Time ms={earliestMs} />)
                  </span>
                )}
              </span>
            </li>
          ))}
        </ol>
      )}
      {view.hasMoreEvents && <Button onClick={onMore}>Show older events</Button>}
    </section>
  );
}

/** Shows the time of day, and the day unless it is today. */
function Timestamp({ date }: { readonly date: Date }): JSX.Element {
  const isToday = date.toDateString() === new Date().toDateString();
  return (
    <time class="weak" dateTime={date.toISOString()} title={date.toISOString()}>
      {!isToday && (
        <>
          {date.toLocaleDateString(undefined, { day: "numeric", month: "short" })}
          <br />
        </>
      )}
      {date.toLocaleTimeString()}
    </time>
  );
}
