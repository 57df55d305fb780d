/** Public API of `storage/`: one server's durable state, in ZooKeeper's formats. */
export { saveActiveConfig } from "./config-file.ts";
export { decryptFile } from "./encryption/decrypt-file.ts";
export { noKeys, type DiskKeys } from "./encryption/disk-keys.ts";
export { parseSessionKeys, readSessionKeys, type SessionKey } from "./encryption/key-file.ts";
export { parseKeys, readKeyFile, readServerKeys } from "./encryption/key-file.ts";
export { findNeededKeys, listNeededKeys } from "./encryption/needed-keys.ts";
export { findPlainFiles, type PlainFiles } from "./encryption/plain-files.ts";
export { readEpochs, type Epochs } from "./epoch-files.ts";
export { readFileContent } from "./file-content.ts";
export { checkDataFolders } from "./folders/check-data-folders.ts";
export { holdsHistory } from "./folders/data-elsewhere.ts";
export {
  VERSION_FOLDER,
  isHistoryFile,
  parseLogNames,
  parseSnapshotNames,
} from "./folders/file-names.ts";
export { LOCK_GUARD_NAME, serverOnFolder } from "./folders/folder-lock.ts";
export { Folder } from "./folders/folder.ts";
export { forgetNewestLog, hasLostLog, missingLog } from "./folders/lost-log.ts";
export { refuseMissingLog } from "./folders/missing-log.ts";
export { nodeFiles, publicFiles } from "./folders/node-files.ts";
export { peekEpochs, peekFolders, peekVolume, volumeFileOf } from "./folders/peek-folders.ts";
export { peekMembers } from "./folders/peek-members.ts";
export { refuseStrayFiles } from "./folders/stray-files.ts";
export { SWITCH_GUARD_NAME, rejectInterruptedRestore } from "./folders/switch-guard.ts";
export { SESSION_KEY_NAME, formatSessionKey, readSessionKey } from "./session-key-file.ts";
export { readFirstRecord, scanLogFile } from "./log/log-file-reader.ts";
export { isNextZxid } from "./log/log-folder.ts";
export {
  LOG_HEADER_BYTES,
  checkLogHeader,
  decodeRecord,
  encodeLogHeader,
} from "./log/log-format.ts";
export { LogHistory } from "./log/log-history.ts";
export { inspectLogFile, repairLogFile } from "./log/log-inspection.ts";
export type { InspectedRecord, LogInspection } from "./log/log-inspection.ts";
export { MARK_NAME } from "./recovery/quarantine.ts";
export type { RecoverySink } from "./recovery/recovery.ts";
export {
  ASIDE_DRAFT_NAME,
  ASIDE_NOTE_NAME,
  versionDirOf,
  moveAside,
  moveFiles,
  setFoldersAside,
} from "./recovery/set-aside.ts";
export { verifyFolders } from "./recovery/verify-folders.ts";
export { SnapshotFileDecoder, SnapshotFileEncoder } from "./snapshots/snapshot-format.ts";
export type { SnapshotDigest, SnapshotTrailer } from "./snapshots/snapshot-format.ts";
export { readSnapshotFile } from "./snapshots/snapshot-reader.ts";
export { writeSnapshotFile } from "./snapshots/snapshot-store.ts";
export { StorageError, isCorruption, isOutOfSpace } from "./storage-error.ts";
export type { RecoveredState, StorageOptions } from "./storage-options.ts";
export { Storage } from "./storage.ts";
export { readVolumeRecord, saveVolumeRecord } from "./volume-file.ts";
