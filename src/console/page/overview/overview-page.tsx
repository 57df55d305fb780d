/** The Overview page: ensemble health, recent events and next steps. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { capitalise } from "../../../base/index.ts";
import type { OverviewView } from "../../api/overview.ts";
import { Plain, Problem, Time } from "../kit/text.tsx";
import { useCall } from "../kit/use-call.ts";
import { EventSection } from "./event-section.tsx";
import { HandOver } from "./hand-over.tsx";
import { MemberTable } from "./member-table.tsx";
import { PlotSection } from "./plot-section.tsx";
import { SizeSection } from "./size-section.tsx";
import { TenantSection } from "./tenant-section.tsx";

const INITIAL_EVENTS = 10;
const EVENTS_MORE = 50;

const states = {
  well: ["good", "Healthy"],
  degraded: ["warn", "Degraded"],
  down: ["bad", "Down"],
  unknown: ["", "Unknown"],
} as const;

export function OverviewPage(): JSX.Element {
  const [events, setEvents] = useState(INITIAL_EVENTS);
  const asked = useCall("overview", { events }, { everyMs: 1000 });
  const { result: view, failure, reload } = asked;
  const isStale = asked.staleSinceMs !== null;
  if (view === undefined) {
    return failure ? <Problem of={failure} /> : <p class="card weak">Loading…</p>;
  }
  const [tone, word] = states[isStale ? "unknown" : view.state];
  return (
    <div class={`overview stack ${isStale ? "overview-stale" : ""}`}>
      <Problem of={failure} />
      <section class="card stack" aria-label="State">
        <p class="overview-state" role="status">
          <strong class={`note ${tone}`}>{word}</strong>{" "}
          {isStale ? (
            <span>
              Last updated <Time ms={view.atMs} />.
            </span>
          ) : (
            <span>The ensemble {view.reason}.</span>
          )}
        </p>
        {!isStale && view.next.length > 0 && <NextSteps steps={view.next} />}
      </section>
      <SizeSection size={view.size} />
      <section class="card stack" aria-label="Members">
        <div class="row">
          <h2 class="grow">Members</h2>
          <HandOver offer={view.handOver} onDone={reload} />
        </div>
        <MemberTable view={view} />
      </section>
      <TenantSection tenants={view.tenants} fullTenants={view.fullTenants} />
      <div class="overview-past">
        <PlotSection plots={view.plots} members={view.members} />
        <EventSection view={view} onMore={() => setEvents(events + EVENTS_MORE)} />
      </div>
    </div>
  );
}

function NextSteps({ steps }: { readonly steps: OverviewView["next"] }): JSX.Element {
  // A step has its commands in quotes.
  const partsOf = (step: string) => `${capitalise(step)}.`.split(/(?<= )'([^']+)'/u);
  return (
    <div class="overview-next">
      <h2>What to do next</h2>
      <ol>
        {steps.map((step) => (
          <li key={step}>
            {partsOf(step).map((text, index) => {
              const part = <Plain text={text} />;
              return index % 2 === 0 ? part : <code>{part}</code>;
            })}
          </li>
        ))}
      </ol>
    </div>
  );
}
