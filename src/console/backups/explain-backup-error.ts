/** Maps archive, file and import errors to console errors. */
import { BackupError } from "../../backup/index.ts";
import { TextError } from "../../base/index.ts";
import { SubtreeError } from "../../subtree/index.ts";
import type { FailureCode } from "../api/call.ts";
import { ConsoleError } from "../console-error.ts";

const codes: Partial<Record<(BackupError | SubtreeError | TextError)["code"], FailureCode>> = {
  usage: "badInput",
  file: "badInput",
  NOT_TEXT: "badInput",
  gap: "badInput",
  ambiguous: "badInput",
  "too-far": "badInput",
  "not-found": "notFound",
  conflict: "conflict",
  access: "notAllowed",
};

/** Returns any other error as it is. */
export function explainBackupError(cause: unknown): unknown {
  const isKnown =
    cause instanceof BackupError || cause instanceof SubtreeError || cause instanceof TextError;
  if (!isKnown) return cause;
  const problem = cause instanceof SubtreeError ? cause.problem : cause.message;
  const advice = cause.code === "too-far" ? ". Turn off 'Continue sequence numbers'" : "";
  return new ConsoleError(codes[cause.code] ?? "failed", problem + advice, { cause });
}
