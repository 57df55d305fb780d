/** Imports a file that an export has written, after a comparison. */
import type { JSX } from "preact";
import { useMemo, useRef, useState } from "preact/hooks";
import type { ImportRequest } from "../../api/imports.ts";
import { Button } from "../kit/button.tsx";
import { Dialog } from "../kit/dialog.tsx";
import { Failure } from "../kit/request.ts";
import { Plain, Problem } from "../kit/text.tsx";
import { ComparisonView, Confirmation, Outcome } from "./comparison.tsx";
import { JobProgress } from "./job.tsx";
import { ImportSettingsFields, Options, type ImportSettings } from "./options.tsx";
import { useImport } from "./use-import.ts";

/** As Base64, this is nearly the largest input that the console takes. */
const FILE_MB_MAX = 90;

type Upload = Pick<ImportRequest, "from" | "content">;

export function ImportDialog({
  path,
  onClose,
}: {
  path: string;
  onClose: () => void;
}): JSX.Element {
  const { upload, failure, choose } = useUpload();
  const [to, setTo] = useState<string | null>(null);
  const [settings, setSettings] = useState<ImportSettings>({ mode: "overwrite", counters: true });
  const request = useMemo(
    () => upload && { ...upload, path: to, ...settings },
    [upload, to, settings],
  );
  const job = useImport(request);
  const { comparison, outcome } = job;
  const action = comparison ? (
    <>
      <Confirmation job={job} />
      <Button look={comparison.deleted > 0 ? "danger" : "primary"} blockedBy={job.blockedBy}>
        Import
      </Button>
    </>
  ) : (
    <Button look="primary" blockedBy={request === null ? "Choose a file first" : null}>
      Compare
    </Button>
  );
  return (
    <Dialog
      title="Import a file"
      isSent={job.isWriting}
      onClose={onClose}
      onSubmit={comparison ? job.write : job.compare}
      actions={outcome || job.isWriting ? undefined : action}
    >
      <fieldset class="stack" disabled={job.isWriting} hidden={outcome !== undefined}>
        <label class="field">
          A file from Export or from ensemble export
          <input type="file" onChange={(event) => choose(event.currentTarget.files?.[0])} />
        </label>
        <Options
          label="Destination"
          value={to}
          options={[
            [null, "To its original path"],
            [
              path,
              <>
                To this node: <Plain text={path} />
              </>,
            ],
          ]}
          onChange={setTo}
        />
        <ImportSettingsFields source="file" settings={settings} onChange={setSettings} />
      </fieldset>
      {comparison && <ComparisonView of={comparison} source="file" />}
      {(job.isComparing || job.isWriting) && <JobProgress step={job.step} />}
      {outcome && <Outcome verb="Imported" of={outcome} onLeave={onClose} />}
      <Problem of={failure ?? job.failure} />
    </Dialog>
  );
}

/** Reads the bytes of a file. The console decodes them, as the command does. */
function useUpload() {
  const [state, setState] = useState<{ upload?: Upload; failure?: Failure }>({});
  const reading = useRef<FileReader | null>(null);
  const fail = (message: string): void => setState({ failure: new Failure("badInput", message) });
  const choose = (file: File | undefined): void => {
    reading.current?.abort();
    setState({});
    if (file === undefined) return;
    const { name, size } = file;
    if (size > FILE_MB_MAX * 1e6) {
      fail(`'${name}' exceeds ${FILE_MB_MAX} MB: use 'ensemble import' instead`);
      return;
    }
    const reader = (reading.current = new FileReader());
    reader.onerror = () => fail(`The browser cannot read '${name}'`);
    reader.onload = () => {
      const url = typeof reader.result === "string" ? reader.result : "";
      setState({ upload: { from: { kind: "file", name }, content: url.split(",")[1] ?? "" } });
    };
    reader.readAsDataURL(file);
  };
  return { upload: state.upload ?? null, failure: state.failure, choose };
}
