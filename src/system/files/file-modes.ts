/**
 * The modes of new files and directories. Data on disk has values and hashes of passwords without
 * the ACLs that guard them. Give the mode at creation, and never change what existed before.
 */

/**
 * What a server or `up` keeps: data, settings and logs. Others get nothing. The umask decides about
 * the group, which may share the volume, as with `fsGroup` or arbitrary uids in group 0.
 */
export const DATA_FILE_MODE = 0o660;
export const DATA_FOLDER_MODE = 0o770;

/** A directory around those, such as `dataDir`. Others can open `myid` and the pid file by name. */
export const OUTER_FOLDER_MODE = 0o771;

/** Copies for one user: exports, restored directories, archives, temporary files, keys, reports. */
export const PRIVATE_FILE_MODE = 0o600;
export const PRIVATE_FOLDER_MODE = 0o700;

/** What holds no data and no secret, and other users may need: pid files, lists of members. */
export const PUBLIC_FILE_MODE = 0o666;
export const PUBLIC_FOLDER_MODE = 0o777;
