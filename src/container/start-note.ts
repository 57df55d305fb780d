/** The file in which `ensemble container` notes whether it last started its server alone. */
import { join } from "node:path";
import { readTextIfExists } from "../system/files/index.ts";

export function startNoteFile(dataDir: string): string {
  return join(dataDir, "last-start");
}

/** The format has a number, which has no meaning. */
export function formatStartNote(isAlone: boolean): string {
  return `${isAlone ? "alone" : "member"} 0\n`;
}

/** Whether the last start was as one of several voters. */
export function hasStartedAsMember(dataDir: string): boolean {
  return /^member \d+$/mu.test(readTextIfExists(startNoteFile(dataDir)) ?? "");
}
