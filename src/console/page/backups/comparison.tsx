/** Shows what an import or a restore would change, asks for consent, and shows the result. */
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { countOf, formatBytes, formatCount } from "../../../base/index.ts";
import type { Change, Comparison, Excerpt } from "../../api/imports.ts";
import { hrefOf } from "../kit/address.ts";
import { Pager } from "../kit/pagination.tsx";
import { Plain, Time } from "../kit/text.tsx";
import type { Import } from "./use-import.ts";

const PAGE_LENGTH = 8;

const badges: Readonly<Record<Change["type"], readonly [look: string, text: string]>> = {
  delete: ["bad", "delete"],
  setData: ["warn", "value"],
  setAcl: ["warn", "ACL"],
  create: ["good", "create"],
  raise: ["", "counter"],
};

interface Props {
  readonly of: Comparison;
  readonly source: "file" | "backup" | "deletion";
}

export function ComparisonView({ of, source }: Props): JSX.Element {
  const { created, changed, deleted, unchanged, extra, changes, unlisted } = of;
  const counts = [
    ["good", created, "to create"],
    ["warn", changed, "to change"],
    ["bad", deleted, "to delete"],
    ["", unchanged + extra, "to keep"],
  ] as const;
  return (
    <section class="stack" aria-label="Comparison">
      <ul class="backup-counts">
        {counts.map(([look, count, text]) => (
          <li>
            <strong class={count > 0 ? look : "weak"}>{formatCount(count)}</strong> {text}
          </li>
        ))}
      </ul>
      <p class="weak">
        Compared <Plain text={of.path} /> with{" "}
        {source === "deletion" ? (
          "the deleted znodes, each as it was when it was deleted."
        ) : (
          <>
            its state at <Time ms={of.timeMs} /> ({of.zxid}).
          </>
        )}
        {extra > 0 && ` This keeps ${countOf(extra, "znode")} found only on the servers.`}
        {unlisted > 0 && ` The list omits ${countOf(unlisted, "change")}.`}
      </p>
      {!of.isConsistent && (
        <p class="note warn">The export may be inconsistent due to concurrent writes.</p>
      )}
      {!of.hasKinds && created > 0 && (
        <p class="note warn">
          The file has no znode types. Container and TTL znodes are created as persistent.
        </p>
      )}
      {of.keptAcls > 0 && (
        <p class="note warn">
          This keeps the ACLs of {countOf(of.keptAcls, "znode")} protected by ensemble.acl.inherit.
        </p>
      )}
      {of.warnings.map((warning) => (
        <p class="note warn">Warning: {warning}.</p>
      ))}
      {changes.length === 0 ? (
        <p class="note">No changes with these options.</p>
      ) : (
        <ChangeList label="Changes" changes={changes} newName="after" />
      )}
      {of.differing > 0 && (
        <>
          <p class="note warn">
            This keeps {describeDiffering(of.differing)}.
            {of.differing > of.differences.length &&
              ` The first ${of.differences.length} are listed.`}{" "}
            To replace such znodes, choose to overwrite.
          </p>
          <ChangeList
            label="Kept differences"
            changes={of.differences}
            newName={source === "file" ? "file" : "backup"}
          />
        </>
      )}
    </section>
  );
}

function describeDiffering(count: number): string {
  return `${countOf(count, "existing znode")} whose value or ACL differs`;
}

function ChangeList(props: {
  readonly label: string;
  readonly changes: readonly Change[];
  /** What to call the side that the servers do not have now. */
  readonly newName: string;
}): JSX.Element {
  const { label, changes, newName } = props;
  const [from, setFrom] = useState(0);
  return (
    <>
      <ul class="backup-changes" aria-label={label}>
        {changes.slice(from, from + PAGE_LENGTH).map(({ type, path, before, after }) => (
          <li>
            <span class={`badge ${badges[type][0]}`}>{badges[type][1]}</span>
            <span class="mono">
              <Plain text={path} />
            </span>
            <Side name="now" of={before} />
            <Side name={newName} of={after} />
          </li>
        ))}
      </ul>
      <Pager list={{ from, total: changes.length, rows: PAGE_LENGTH }} onMove={setFrom} />
    </>
  );
}

function Side({ name, of }: { name: string; of: Excerpt | null }): JSX.Element | null {
  if (of === null) return null;
  const { text, bytes } = of;
  const size = bytes === 0 ? "empty" : bytes !== null && formatBytes(bytes);
  return (
    <>
      <span class="weak">{name}</span>
      <span>
        {text !== null && text !== "" && (
          <code>
            <Plain text={text} />{" "}
          </code>
        )}
        <span class="weak">
          {text === null && "binary, "}
          {size}
        </span>
      </span>
    </>
  );
}

/** Makes the user type the count, as for a deletion, so that they must read it. */
export function Confirmation({ job }: { readonly job: Import }): JSX.Element | null {
  if (job.affected === 0 || job.isWriting) return null;
  return (
    <label class="field">
      This affects {countOf(job.affected, "znode")}. Type that number to confirm
      <input inputMode="numeric" onInput={(event) => job.onTyped(event.currentTarget.value)} />
    </label>
  );
}

/** Takes the focus, because the field that had it is gone. */
export function Outcome(props: {
  readonly verb: string;
  readonly of: NonNullable<Import["outcome"]>;
  readonly onLeave?: () => void;
}): JSX.Element {
  const { path, created, changed, deleted, differing, differingPaths } = props.of;
  const counts = Object.entries({ created, changed, deleted }).map(([word, count]) => {
    return `${formatCount(count)} ${word}`;
  });
  const note = useRef<HTMLParagraphElement | null>(null);
  useEffect(() => note.current?.focus(), []);
  return (
    <p ref={note} class={`note ${differing > 0 ? "warn" : "good"}`} tabIndex={-1}>
      {props.verb} <Plain text={path} />: {counts.join(", ")}.{" "}
      {differing > 0 && (
        <>
          Kept {describeDiffering(differing)}: <Plain text={differingPaths.join(", ")} />
          {differing > differingPaths.length && " and others"}.{" "}
        </>
      )}
      <a href={hrefOf("tree", path)} onClick={props.onLeave}>
        Show it in the tree
      </a>
    </p>
  );
}
