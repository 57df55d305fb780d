/** Downloads a subtree as the file that `ensemble export` writes. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { countOf, formatCount } from "../../../base/index.ts";
import type { Step, RecoveryTargetInput } from "../../api/backups.ts";
import type { Exported } from "../../api/imports.ts";
import { Button } from "../kit/button.tsx";
import { Problem, announce } from "../kit/text.tsx";
import { useAction } from "../kit/use-action.ts";
import { JobProgress, doneOf } from "./job.tsx";

/** The browser must have begun to save the file by then. */
const KEEP_FILE_MS = 60_000;

interface Props {
  readonly path: string;
  /** A recovery target; null for live data. */
  readonly when: RecoveryTargetInput | null;
  readonly blockedBy?: string | null;
}

export function ExportButton({ path, when, blockedBy }: Props): JSX.Element {
  const { run, isRunning, failure } = useAction("exportNodes");
  const [step, setStep] = useState<Step<Exported>>();
  const download = async (allowsInconsistent: boolean): Promise<void> => {
    const chunks: string[] = [];
    setStep(undefined);
    const last = await run({ path, when, allowsInconsistent }, (line) => {
      if ("text" in line) chunks.push(line.text);
      else setStep(line);
    });
    if (last === undefined || !("done" in last)) return;
    const name = path.replace(/[^\w.-]+/gu, "-").replace(/^[.-]+|(?<!-)-+$/gu, "");
    save(
      new Blob(chunks, { type: "application/x-ndjson" }),
      `${name.slice(-100) || "nodes"}.jsonl`,
    );
    announce(describe(last.done));
  };
  const done = doneOf(step);
  return (
    <>
      <Button
        needs="read"
        blockedBy={isRunning ? "Exporting" : blockedBy}
        onClick={() => void download(false)}
      >
        {when === null ? "Export" : "Download as a file"}
      </Button>
      {isRunning && <JobProgress step={step} />}
      {done && (
        <span class={done.isConsistent && done.hasKinds ? "weak" : "warn"}>{describe(done)}</span>
      )}
      <Problem of={failure} />
      {failure?.code === "conflict" && (
        <Button needs="read" onClick={() => void download(true)}>
          Export znodes from different times
        </Button>
      )}
    </>
  );
}

function describe({ nodeCount, ephemeralCount, isConsistent, hasKinds }: Exported): string {
  const left = ephemeralCount === 0 ? "" : `, without ${formatCount(ephemeralCount)} ephemeral`;
  const caveat = isConsistent ? "" : " Concurrent writes may have made the export inconsistent.";
  const kinds = hasKinds
    ? ""
    : " Container and TTL znodes become persistent: this server hides those types.";
  return `Exported ${countOf(nodeCount, "znode")}${left}.${caveat}${kinds}`;
}

function save(file: Blob, name: string): void {
  const href = URL.createObjectURL(file);
  Object.assign(document.createElement("a"), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), KEEP_FILE_MS);
}
