/** The Backups page: what the archive holds, and a restore that compares before it acts. */
import type { JSX } from "preact";
import type { BackupsView } from "../../api/backups.ts";
import { useSession } from "../kit/session.ts";
import { UnavailableReason, Plain, Problem, Stale, isUnknown } from "../kit/text.tsx";
import { useCall } from "../kit/use-call.ts";
import { Bases, Summary, Warnings } from "./archive-summary.tsx";
import { RestoreSteps } from "./restore-steps.tsx";

export function BackupsPage(): JSX.Element {
  const { result: view, failure, staleSinceMs, reload } = useCall("backups", {}, { everyMs: 5000 });
  return (
    <>
      <Problem of={failure} />
      {view === undefined && !failure && <p class="weak">Looking for backups…</p>}
      {view === null && <NoArchive />}
      {isUnknown(view) && (
        <section class="card stack backup-none">
          <h2>No backups</h2>
          <p>
            <Plain text={view.unknown} />
          </p>
        </section>
      )}
      {view && !isUnknown(view) && (
        <>
          <Stale sinceMs={staleSinceMs} />
          <Warnings of={view} />
          <div class="backup-columns">
            <div class="stack">
              <Summary view={view} />
              <Bases view={view} onAdded={reload} />
            </div>
            <Restore view={view} />
          </div>
        </>
      )}
    </>
  );
}

function Restore({ view }: { readonly view: BackupsView }): JSX.Element {
  const isEmpty = view.bases.length + view.ranges.length === 0;
  const unknown = view.cannot.read ?? (isEmpty ? "There is no backup to restore yet." : null);
  return (
    <section class="card stack" aria-label="Restore">
      <h2>Restore</h2>
      {unknown === null ? (
        <>
          <p class="weak">
            This is an online restore. Sessions and ephemeral znodes are preserved.
          </p>
          <RestoreSteps view={view} />
        </>
      ) : (
        <UnavailableReason value={{ unknown }} />
      )}
      <details class="backup-full" open={view.cannot.read !== null}>
        <summary>When to use a full restore instead</summary>
        <p>
          Use it if the servers have lost their data or do not start, or if clients must never see a
          half-restored tree. It stops the servers, and ends all sessions.
        </p>
        <pre class="note">
          <Plain text={view.fullRestore} />
        </pre>
      </details>
    </section>
  );
}

function NoArchive(): JSX.Element {
  const { ensemble } = useSession();
  const servers = /:\d/u.test(ensemble) ? ensemble : "<servers>";
  return (
    <section class="card stack backup-none">
      <h2>This console has no archive</h2>
      <p>
        An archive enables point-in-time recovery: you can undo a deletion here, or restore a
        subtree to any time. It also works with Apache ZooKeeper.
      </p>
      <p>Keep an archiver running. It writes to a directory, S3, GCS or Azure Blob Storage:</p>
      <pre class="note">ensemble backup archive /backups -s {servers}</pre>
      <p>Then start a console with the same location:</p>
      <pre class="note">ensemble console --archive /backups -s {servers}</pre>
      <p class="weak">Without an archive, use Export on the Tree page.</p>
    </section>
  );
}
