/** The state of an import or restore: compare, confirm, write. A changed request resets it. */
import { useLayoutEffect, useState } from "preact/hooks";
import { countOf } from "../../../base/index.ts";
import type { RecoveryTargetInput, Step } from "../../api/backups.ts";
import type { Comparison, Counts, ImportRequest, Imported } from "../../api/imports.ts";
import type { Failure } from "../kit/request.ts";
import { announce } from "../kit/text.tsx";
import { useAction } from "../kit/use-action.ts";
import { doneOf } from "./job.tsx";

export interface Import {
  readonly comparison: Comparison | undefined;
  /** The number of nodes that would be created, changed or deleted. */
  readonly affected: number;
  readonly outcome: (Imported & { readonly path: string }) | undefined;
  readonly step: Step<unknown> | undefined;
  readonly isComparing: boolean;
  readonly isWriting: boolean;
  readonly failure: Failure | undefined;
  /** Why the changes cannot be written now. */
  readonly blockedBy: string | null;
  readonly onTyped: (text: string) => void;
  readonly compare: () => void;
  readonly write: () => void;
}

/** @param request null while it is incomplete. It must stay the same object until it changes. */
export function useImport(request: ImportRequest | null): Import {
  const comparing = useAction("compareImport");
  const writing = useAction("importNodes");
  const [shown, setShown] = useState<Partial<Pick<Import, "comparison" | "outcome">>>({});
  const [step, setStep] = useState<Step<unknown>>();
  const [typed, onTyped] = useState("");
  const reset = (): void => {
    comparing.stop();
    writing.stop();
    setShown({});
    setStep(undefined);
    onTyped("");
  };
  useLayoutEffect(reset, [request]);
  const { comparison, outcome } = shown;
  const affected = comparison === undefined ? 0 : countAffected(comparison);
  const blockedBy =
    (writing.isRunning && "The changes are being written") ||
    (comparison === undefined && "Compare first") ||
    (affected === 0 && "No changes") ||
    (typed.replace(/\D/gu, "") !== String(affected) && "Type the number first") ||
    null;
  const compare = async (): Promise<void> => {
    if (request === null || writing.isRunning) return;
    reset();
    const found = doneOf(await comparing.run(request, setStep));
    if (found === undefined) return;
    setShown({ comparison: found });
    announce(`Compared: ${countOf(countAffected(found), "znode")} would change`);
  };
  const write = async (): Promise<void> => {
    if (request === null || comparison === undefined || blockedBy !== null) return;
    const { path, fingerprint } = comparison;
    const from: ImportRequest["from"] =
      request.from.kind === "file"
        ? request.from
        : { kind: "backup", when: pinTarget(request.from.when, comparison) };
    setStep(undefined);
    const counts = doneOf(await writing.run({ ...request, from, path, fingerprint }, setStep));
    setShown(counts === undefined ? {} : { outcome: { ...counts, path } });
  };
  return {
    comparison,
    affected,
    outcome,
    step,
    isComparing: comparing.isRunning,
    isWriting: writing.isRunning,
    failure: comparing.failure ?? writing.failure,
    blockedBy,
    onTyped,
    compare: () => void compare(),
    write: () => void write(),
  };
}

/** Returns the target that was compared, because the latest recovery point may have moved. */
export function pinTarget(when: RecoveryTargetInput, { zxid }: Comparison): RecoveryTargetInput {
  return when.kind === "deletion" ? when : { kind: "zxid", zxid };
}

function countAffected({ created, changed, deleted }: Counts): number {
  return created + changed + deleted;
}
