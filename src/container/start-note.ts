/**
 * The file in which `ensemble container` notes whether it last started its server alone. 0.2.0
 * needs the epoch in it to start a single server again.
 */
import { join } from "node:path";
import { readTextIfExists } from "../system/files/index.ts";

export interface StartNote {
  readonly isAlone: boolean;
  /** The epoch in which the server served alone, or was about to; 0 if it did not. */
  readonly aloneEpoch: number;
}

export function startNoteFile(dataDir: string): string {
  return join(dataDir, "last-start");
}

export function formatStartNote({ isAlone, aloneEpoch }: StartNote): string {
  return `${isAlone ? "alone" : "member"} ${aloneEpoch}\n`;
}

export function readStartNote(dataDir: string): StartNote | null {
  const text = readTextIfExists(startNoteFile(dataDir)) ?? "";
  const [, kind, epoch] = /^(alone|member) (\d+)$/mu.exec(text) ?? [];
  return kind === undefined ? null : { isAlone: kind === "alone", aloneEpoch: Number(epoch) };
}
