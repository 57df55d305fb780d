/** The safety rules about data: who may use the nodes, and who can read the files. */
import type { SafetyRule } from "./safety-rule.ts";

export const DATA_RULES: readonly SafetyRule[] = [
  {
    code: "acls_skipped",
    find: ({ config }) => config.skipAcl && "ACLs are not checked",
    advice: "Remove skipACL",
  },
  {
    code: "open_root",
    find: ({ openNodes }) =>
      openNodes?.isRootOpen === true &&
      "Everybody may administer the root node, which guards the admin commands",
    advice: "Set an ACL on / that names the administrators",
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
    code: "plain_files",
    find: ({ config }) =>
      config.diskEncryption?.isDecryptOnly !== false && "New logs and snapshots are not encrypted",
    advice: "Set ensemble.encryption.keyFile, unless the disk is encrypted",
  },
];

function describeNodes(verb: string, count = 0): string | false {
  return count > 0 && `Everybody may ${verb} ${count} ${count === 1 ? "node" : "nodes"}`;
}
