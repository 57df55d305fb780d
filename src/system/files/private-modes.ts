/**
 * The modes of copies of an ensemble's data: exports, restored directories, archives, temporary
 * files. A copy has values and hashes of passwords without the ACLs that guarded them, so only its
 * owner may read it. Give the mode when the file is created, and never change what existed before.
 * Keys and reports get the same modes.
 */

export const PRIVATE_FILE_MODE = 0o600;
export const PRIVATE_FOLDER_MODE = 0o700;
