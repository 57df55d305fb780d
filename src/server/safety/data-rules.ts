/** The safety rules about data: who may use the nodes, and how safe the files are. */
import { isInside } from "./exposed-files.ts";
import type { SafetyFacts, SafetyRule } from "./safety-rule.ts";

export const DATA_RULES: readonly SafetyRule[] = [
  {
    code: "acls_skipped",
    find: ({ config }) => config.skipAcl && "ACLs are not checked",
    advice: "Remove skipACL",
  },
  {
    code: "open_root",
    find: ({ openNodes, config: { auth } }) =>
      openNodes?.isRootOpen === true &&
      auth.tenancy?.closeRoot !== true &&
      `Anyone can administer the root znode${auth.tenancy ? ", because closeRoot is off" : ""}`,
    advice: ({ config }) =>
      config.auth.tenancy
        ? "Set closeRoot in the file of tenants, or in spec.tenancy"
        : "Set an ACL on / that names the administrators",
  },
  {
    code: "world_writable_nodes",
    find: ({ openNodes }) => describeNodes("change", openNodes?.writable),
    advice: "Give them ACLs that name their writers",
  },
  {
    code: "world_readable_nodes",
    find: ({ openNodes }) => describeNodes("read", openNodes?.readable),
    advice: "Give them ACLs that name their readers",
  },
  {
    code: "open_inheriting_nodes",
    find: ({ openHeirs: { count, paths } }) =>
      count > 0 &&
      `ensemble.acl.inherit covers ${count} open ${count === 1 ? "znode" : "znodes"}: ` +
        `${paths.join(", ")}${count > paths.length ? ", and more" : ""}`,
    advice: "Restrict them with the shell's 'setAcl -R': only new znodes inherit ACLs",
  },
  {
    code: "missing_inheriting_paths",
    find: ({ openHeirs: { missing }, openNodes }) =>
      openNodes !== null &&
      missing.size > 0 &&
      `ensemble.acl.inherit lists paths that do not exist: ${[...missing].join(", ")}`,
    advice: "Correct the paths, or create the znodes with their ACLs",
  },
  {
    code: "uneven_inheritance",
    find: ({ votersWithoutInheritance: ids }) =>
      ids.length > 0 &&
      `These voters are not known to have the same ensemble.acl.inherit: ${ids.join(", ")}`,
    advice: "Give all voters the same paths: only the leader's setting applies",
  },
  {
    code: "plain_files",
    find: ({ config }) =>
      config.diskEncryption?.isDecryptOnly !== false && "New logs and snapshots are not encrypted",
    advice: "Set ensemble.encryption.keyFile, unless the disk is encrypted",
  },
  {
    code: "plain_old_files",
    find: describeOldFiles,
    advice:
      "Let snapshots and a purge replace those in version-2, and remove the copies that were " +
      "set aside",
  },
  {
    code: "plain_audit_log",
    find: describeAuditLog,
    advice: "Set ensemble.audit.file to a file on an encrypted disk, and move the old files there",
  },
  {
    code: "key_beside_data",
    find: ({ keyBesideData: file }) =>
      file !== null && `The key file ${file} is in a data directory, so data copies include it`,
    advice: "Move it to another disk, and rotate the key",
  },
  {
    code: "readable_files",
    find: ({ readableFiles: files }) =>
      files.length > 0 && `Every user of this machine can read ${files.join(", ")}`,
    advice: "Restrict the permissions with chmod o-rwx",
  },
  {
    code: "unsynced_log",
    find: ({ config }) =>
      !config.forceSync && "The log is not fsynced, so a power failure loses acknowledged writes",
    advice: "Remove forceSync",
  },
];

function describeOldFiles({ plainFiles }: SafetyFacts): string | false {
  if (plainFiles === null) return false;
  const { history, problem } = plainFiles;
  if (history[0] === undefined) {
    return problem !== null && `Some logs or snapshots may be unencrypted: ${problem}`;
  }
  const what = history.length === 1 ? "log or snapshot is" : "logs or snapshots are";
  return `${history.length} ${what} not encrypted, such as ${history[0]}`;
}

function describeAuditLog({ config, plainFiles }: SafetyFacts): string | false {
  if (plainFiles === null) return false;
  const { auditFile, dataDir, dataLogDir } = config;
  const isBeside =
    auditFile !== null && [dataDir, dataLogDir].some((folder) => isInside(folder, auditFile));
  const file = isBeside ? auditFile : plainFiles.auditLogs[0];
  return (
    file !== undefined &&
    `The audit log ${file} has paths and ACLs in plain text, beside encrypted data`
  );
}

function describeNodes(verb: string, count = 0): string | false {
  return count > 0 && `Anyone can ${verb} ${count} ${count === 1 ? "znode" : "znodes"}`;
}
