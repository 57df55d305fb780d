/** Lists recent deletions, so that the user can choose one to undo. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { countOf } from "../../../base/index.ts";
import type { DeletionList, DeletionView } from "../../api/backups.ts";
import { Button } from "../kit/button.tsx";
import { Plain, Problem, Time } from "../kit/text.tsx";
import { useCall } from "../kit/use-call.ts";
import { JobProgress, doneOf } from "./job.tsx";
import { Options } from "./options.tsx";

interface Props {
  /** The first transaction of the chosen deletion. */
  readonly chosenZxid: string | undefined;
  readonly onChoose: (deletion: DeletionView) => void;
}

export function DeletionPicker(props: Props): JSX.Element {
  const [hours, setHours] = useState(24);
  const [path, setPath] = useState("/");
  const [typed, setTyped] = useState("");
  const search = useCall("findDeletions", { hours, path });
  const found = search.isCurrent ? doneOf(search.result) : undefined;
  // Each search reads the archive, so typing starts none.
  const submit = (): void => {
    setPath(typed.replace(/\/$/u, "") || "/");
    search.reload();
  };
  const submitOnEnter = (event: KeyboardEvent): void => {
    if (event.key !== "Enter") return;
    event.preventDefault();
    submit();
  };
  return (
    <>
      <div class="row">
        <label>
          Deletions in the archive's last
          <select value={hours} onChange={(event) => setHours(Number(event.currentTarget.value))}>
            <option value={1}>hour</option>
            <option value={24}>day</option>
            <option value={168}>week</option>
          </select>
        </label>
        <input
          class="mono backup-path"
          type="search"
          aria-label="Filter by path"
          placeholder="Filter by path"
          spellcheck={false}
          autocapitalize="off"
          value={typed}
          onInput={(event) => setTyped(event.currentTarget.value)}
          onKeyDown={submitOnEnter}
        />
        <Button onClick={submit}>Search</Button>
      </div>
      {!found && !search.failure && <JobProgress step={search.result} />}
      <Problem of={search.failure} />
      {found && <Found {...props} list={found} path={path} />}
    </>
  );
}

function Found(props: Props & { readonly list: DeletionList; readonly path: string }): JSX.Element {
  const { list, path, chosenZxid, onChoose } = props;
  const { deletions, unlisted, gaps } = list;
  return (
    <>
      {gaps.map((gap) => (
        <p class="note warn">
          The list may be incomplete. <Plain text={gap} />.
        </p>
      ))}
      {deletions.length === 0 ? (
        <p class="note">
          Found no deletion of a persistent znode at or below <Plain text={path} /> in this period.
        </p>
      ) : (
        <Options
          label="Deletions"
          look="backup-picks"
          value={deletions.find(({ zxid }) => zxid === chosenZxid)}
          options={deletions.map((deletion) => [deletion, <Row of={deletion} />])}
          onChange={onChoose}
        />
      )}
      {unlisted > 0 && (
        <p class="weak">
          The list has the largest deletions, and omits {countOf(unlisted, "other")}. Filter by
          path, or choose a shorter period.
        </p>
      )}
    </>
  );
}

function Row({ of }: { readonly of: DeletionView }): JSX.Element {
  return (
    <>
      <strong class="mono">
        <Plain text={of.path} />
      </strong>{" "}
      {countOf(of.nodeCount, "znode")}
      <span class="weak">
        <Time ms={of.timeMs} /> by session {of.session}
      </span>
    </>
  );
}
