/** Distinguishes permanent errors, which need an administrator, from transient ones. */
import { errnoOf } from "../../base/index.ts";
import { hasCode } from "../../client/index.ts";
import { isStoreFull } from "../archive/store-failures.ts";
import { BackupError } from "../backup-error.ts";
import { TokenError, isDenied, statusOf } from "../stores/bucket-errors.ts";

const FILE_ERRORS = ["EACCES", "EEXIST", "ENOTDIR", "EPERM", "EROFS"];
/** Wrong region, credentials or bucket. */
const HTTP_STATUSES = [301, 401, 404];

/** Pruning can free a full store, which Ceph reports with 403. */
export function isPermanent(error: unknown): boolean {
  if (!(error instanceof Error) || isStoreFull(error)) return false;
  return (
    (error instanceof BackupError && error.code === "usage") ||
    hasCode(error, "authFailed") ||
    FILE_ERRORS.includes(errnoOf(error) ?? "") ||
    HTTP_STATUSES.includes(statusOf(error) ?? 0) ||
    isDenied(error) ||
    isPermanent(error.cause)
  );
}

/** Whether a store or its token service has given no clear answer, as in a new pod. */
export function isUnanswered(error: unknown): error is BackupError {
  if (!(error instanceof BackupError) || error.code !== "unavailable") return false;
  return statusOf(error.cause) === undefined && !isPermanent(error);
}

export function isTokenLate(error: unknown): error is BackupError {
  return isUnanswered(error) && error.cause instanceof TokenError;
}
