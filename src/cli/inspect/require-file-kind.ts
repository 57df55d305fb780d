/** Distinguishes a file of the wrong kind from a corrupt file. */
import { readFileContent } from "../../storage/index.ts";
import { InspectError } from "./inspect-error.ts";

const names = { log: "a transaction log", snapshot: "a snapshot" } as const;

/** @throws InspectError `usage` when `file` seems intact but is not of the kind `wanted`. */
export async function requireFileKind(file: string, wanted: "log" | "snapshot"): Promise<void> {
  const content = await readFileContent(file);
  if (content === null) return;
  if (content.kind !== wanted) {
    const advice = `see 'ensemble inspect ${content.kind}'`;
    throw new InspectError("usage", `'${file}' is ${names[content.kind]}: ${advice}`);
  }
  if (wanted === "log" && content.compression !== null) {
    throw new InspectError("usage", `'${file}' is compressed: unpack it first`);
  }
}
