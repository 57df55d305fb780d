/** Determines which backup operations are available to a caller. */
import type { BackupsView } from "../api/backups.ts";
import type { Unavailable } from "../api/call.ts";
import { ConsoleError } from "../console-error.ts";
import type { Authorization } from "../authorizer.ts";
import type { Backups } from "./backups.ts";

type Capability = keyof BackupsView["cannot"];

const NO_ARCHIVE = { unknown: "This console was started without --archive" };

/** Returns the backups as this caller can use them; null if the console has no archive. */
export async function backupsOf({
  ensemble,
  findBackups,
}: Authorization): Promise<Backups | Unavailable | null> {
  return (await findBackups?.()) ?? ensemble.options.backups ?? null;
}

/** @throws ConsoleError with the reason if the operation is unavailable. */
export async function requireCapability<Name extends Capability>(
  admission: Authorization,
  name: Name,
): Promise<Exclude<Backups[Name], Unavailable>> {
  const backups = (await backupsOf(admission)) ?? NO_ARCHIVE;
  const capability: Backups[Capability] = "unknown" in backups ? backups : backups[name];
  if ("unknown" in capability) throw new ConsoleError("notFound", capability.unknown);
  return capability as Exclude<Backups[Name], Unavailable>;
}

export function missingCapabilities({
  backUp,
  read,
  findDeletions,
}: Backups): BackupsView["cannot"] {
  const reason = (capability: Backups[Capability]) =>
    "unknown" in capability ? capability.unknown : null;
  return { backUp: reason(backUp), read: reason(read), findDeletions: reason(findDeletions) };
}
