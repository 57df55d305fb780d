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
        <p class="weak">No event so far.</p>
      ) : (
        <ol class="overview-events">
          {view.events.map(({ id, ms, tone, text }) => (
            <li key={id} data-tone={tone}>
              <Plain text={text} />
              <span class="weak">
                <Time ms={ms} />
              </span>
            </li>
          ))}
        </ol>
      )}
      {view.hasMoreEvents && <Button onClick={onMore}>Show older events</Button>}
    </section>
  );
}
