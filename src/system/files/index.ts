/** Public API of `system/files/`: small files, locks on directories, and sealed bytes. */
export { ByteSource } from "./byte-source.ts";
export { cannotSyncFolder } from "./cannot-sync-folder.ts";
export { FileError } from "./file-error.ts";
export { FolderInUseError, holderOf, lockFolder, type FolderLock } from "./lock-folder.ts";
export {
  DATA_FILE_MODE,
  DATA_FOLDER_MODE,
  OUTER_FOLDER_MODE,
  PRIVATE_FILE_MODE,
  PRIVATE_FOLDER_MODE,
  PUBLIC_FILE_MODE,
  PUBLIC_FOLDER_MODE,
} from "./file-modes.ts";
export { NONCE_BYTES, openBytes, sealBytes, type OpenedBytes } from "./seal-bytes.ts";
export { SealError } from "./seal-error.ts";
export { openFrames, sealFrames } from "./seal-frames.ts";
export {
  createFolder,
  isDiskFull,
  readTextIfExists,
  syncUserFile,
  writeAtomically,
} from "./text-files.ts";
export {
  readForeignText,
  readUserBytes,
  readUserPassword,
  readUserPem,
  readUserText,
  readFailureReason,
} from "./user-files.ts";
export { copyOwnership } from "./copy-ownership.ts";
export { pathExists } from "./path-exists.ts";
export { RotatingFile } from "./rotating-file.ts";
export { explainDenial } from "./explain-denial.ts";
