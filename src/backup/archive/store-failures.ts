/** Classifies store failures. A failed request says nothing about an object's content. */
import { errnoOf } from "../../base/index.ts";
import { FileError } from "../../system/files/index.ts";
import { BackupError } from "../backup-error.ts";
import { isDenied, statusOf } from "../stores/bucket-errors.ts";

export function isUnavailable(error: unknown): error is BackupError | FileError {
  return error instanceof BackupError ? error.code === "unavailable" : error instanceof FileError;
}

/** Whether a retry may read an unavailable object, without an administrator's help. */
export function isTransient(error: unknown): boolean {
  if (!isUnavailable(error) || error instanceof FileError) return false;
  return isUnavailable(error.cause) ? isTransient(error.cause) : !isDenied(error.cause);
}

/** S3 has no standard error for this: Ceph and MinIO each have their own code for a quota. */
export function isStoreFull(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const isFull = /ENOSPC|EDQUOT|QuotaExceeded|StorageFull/u.test(errnoOf(error) ?? error.name);
  return isFull || statusOf(error) === 507 || isStoreFull(error.cause);
}

/** Call before treating objects as lost. @throws BackupError `unavailable` if one may be intact. */
export function requireAvailable(
  damage: Iterable<{ readonly zxid: bigint; readonly error: Error }>,
  fromZxid = 0n,
): void {
  for (const { zxid, error } of damage) {
    if (zxid < fromZxid || !isUnavailable(error)) continue;
    throw new BackupError("unavailable", error.message, { cause: error });
  }
}

/** Whether the store answers, but protects an object: by a hold, a policy or its permissions. */
export function isRefusal(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const isForbidden = /^(?:EACCES|EPERM|EROFS)$/u.test(errnoOf(error) ?? "");
  return (
    isForbidden ||
    [400, 403, 405, 409, 412].includes(statusOf(error) ?? 0) ||
    isRefusal(error.cause)
  );
}
