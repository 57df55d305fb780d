/** Shows the archive's contents, and takes base backups. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { countOf, formatBytes, formatCount, formatDuration, orDash } from "../../../base/index.ts";
import type { BackupsView, ArchiveSummary, Step } from "../../api/backups.ts";
import { Button } from "../kit/button.tsx";
import { Dialog } from "../kit/dialog.tsx";
import { Pager } from "../kit/pagination.tsx";
import { UnavailableReason, Plain, Problem, Time, announce, isUnknown } from "../kit/text.tsx";
import { useAction } from "../kit/use-action.ts";
import { JobProgress, doneOf } from "./job.tsx";

const RANGES_MAX = 4;
const PAGE_LENGTH = 6;
/** A running archiver is a second or two behind. */
const LATE_MS = 60_000;

export function Summary({ view }: { readonly view: BackupsView }): JSX.Element {
  const { ranges, behindMs, verifiedMs } = view;
  const older = ranges.length - RANGES_MAX;
  return (
    <section class="card stack" aria-label="Archive">
      <h2>Archive</h2>
      <dl class="facts">
        <dt>Recovery window</dt>
        <dd>
          {ranges.length === 0 && "None yet"}
          {older > 0 && <div class="weak">{countOf(older, "older range")}, and</div>}
          {ranges.slice(-RANGES_MAX).map(({ fromMs, toMs }) => (
            <div>
              <Time ms={fromMs} />
              {toMs > fromMs && (
                <>
                  {" "}
                  to <Time ms={toMs} />
                </>
              )}
            </div>
          ))}
          {ranges.length > 1 && <span class="badge warn">{countOf(ranges.length - 1, "gap")}</span>}
        </dd>
        <dt>State</dt>
        <dd>
          {isUnknown(behindMs) ? (
            <UnavailableReason value={behindMs} />
          ) : (
            <ArchiveLag ms={behindMs} />
          )}
        </dd>
        <dt>Last restore test</dt>
        <dd>
          {isUnknown(verifiedMs) && <UnavailableReason value={verifiedMs} />}
          {typeof verifiedMs === "number" && <Time ms={verifiedMs} ago />}
          {verifiedMs === null && "Never"}
        </dd>
        <dt>Location</dt>
        <dd class="mono">
          <Plain text={view.place} />
        </dd>
        {view.archive !== null && (
          <>
            <dt>Ensemble</dt>
            <dd class="mono">
              <Plain text={view.archive} />
            </dd>
          </>
        )}
      </dl>
    </section>
  );
}

function ArchiveLag({ ms }: { readonly ms: number }): JSX.Element {
  if (ms === 0) return <span class="badge good">up to date</span>;
  const text = `${formatDuration(Math.ceil(ms / 1000) * 1000)} behind`;
  if (ms < LATE_MS) return <span class="badge">{text}</span>;
  return (
    <>
      <span class="badge warn">{text}</span> Newer changes are not backed up. Check the archiver.
    </>
  );
}

export function Warnings({ of: { warnings } }: { readonly of: ArchiveSummary }): JSX.Element {
  return (
    <>
      {warnings.map((text) => (
        <p class="note warn">
          <Plain text={text} />
        </p>
      ))}
    </>
  );
}

export function Bases({ view, onAdded }: { view: BackupsView; onAdded: () => void }): JSX.Element {
  const { bases, cannot } = view;
  const [step, setStep] = useState<Step<null>>();
  const [isConfirming, setConfirming] = useState(false);
  const { run, isRunning, failure } = useAction("backUp");
  const backUp = async (): Promise<void> => {
    setConfirming(false);
    setStep(undefined);
    if (doneOf(await run({}, setStep)) === undefined) return;
    announce("The backup is complete");
    onAdded();
  };
  return (
    <section class="card stack" aria-label="Base backups">
      <div class="row">
        <h2 class="grow">Base backups</h2>
        <Button
          needs="edit"
          blockedBy={isRunning ? "A backup is running" : cannot.backUp}
          onClick={() => setConfirming(true)}
        >
          Back up now…
        </Button>
      </div>
      {isConfirming && (
        <Dialog
          title="Back up now"
          onClose={() => setConfirming(false)}
          onSubmit={() => void backUp()}
          actions={<Button look="primary">Back up</Button>}
        >
          <p>The leader sends a full snapshot while it keeps serving. No data is modified.</p>
        </Dialog>
      )}
      {isRunning && <JobProgress step={step} />}
      {doneOf(step) === null && <p class="note good">The backup is complete.</p>}
      <Problem of={failure} />
      {bases.length === 0 ? <p class="weak">None yet.</p> : <BaseTable bases={bases} />}
    </section>
  );
}

function BaseTable({ bases }: Pick<ArchiveSummary, "bases">): JSX.Element {
  const [from, setFrom] = useState(0);
  const rows = bases.slice(from, from + PAGE_LENGTH);
  return (
    <>
      <table>
        <thead>
          <tr>
            <th>Time</th>
            <th class="number">Znodes</th>
            <th class="number">Size</th>
          </tr>
        </thead>
        <tbody>
          {rows.map(({ timeMs, nodeCount, bytes }) => (
            <tr>
              <td>
                <Time ms={timeMs} />
              </td>
              <td class="number">{orDash(nodeCount, formatCount)}</td>
              <td class="number">{orDash(bytes, formatBytes)}</td>
            </tr>
          ))}
        </tbody>
      </table>
      <Pager list={{ from, total: bases.length, rows: PAGE_LENGTH }} onMove={setFrom} />
    </>
  );
}
