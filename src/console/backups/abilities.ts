/** Determines which backup operations are available to a caller. */
import type { BackupsView } from "../api/backups.ts";
import type { Unavailable } from "../api/call.ts";
import { ConsoleError } from "../console-error.ts";
import type { Admission } from "../gate.ts";
import type { Backups } from "./backups.ts";

type Ability = keyof BackupsView["cannot"];

const NO_ARCHIVE = { unknown: "This console was started without --archive" };

/** Returns the backups as this caller can use them; null if the console has no archive. */
export async function backupsOf({
  ensemble,
  findBackups,
}: Admission): Promise<Backups | Unavailable | null> {
  return (await findBackups?.()) ?? ensemble.options.backups ?? null;
}

/** @throws ConsoleError with the reason if the operation is unavailable. */
export async function abilityOf<Name extends Ability>(
  admission: Admission,
  name: Name,
): Promise<Exclude<Backups[Name], Unavailable>> {
  const backups = (await backupsOf(admission)) ?? NO_ARCHIVE;
  const ability: Backups[Ability] = "unknown" in backups ? backups : backups[name];
  if ("unknown" in ability) throw new ConsoleError("notFound", ability.unknown);
  return ability as Exclude<Backups[Name], Unavailable>;
}

export function missingIn({ backUp, read, findDeletions }: Backups): BackupsView["cannot"] {
  const reason = (ability: Backups[Ability]) => ("unknown" in ability ? ability.unknown : null);
  return { backUp: reason(backUp), read: reason(read), findDeletions: reason(findDeletions) };
}
