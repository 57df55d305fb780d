/** `setAcl`: replaces the access control list of a node, or of every node in a subtree. */
import { ZkError } from "../../../client/index.ts";
import { parseAcl } from "../acl-text.ts";
import { statIfWanted } from "../format-stat.ts";
import { versionOf, wordAt, type ShellCommand } from "../shell-command.ts";
import { walkTree } from "../walk-tree.ts";

export const setAcl: ShellCommand = {
  name: "setAcl",
  flags: [
    { name: "-s", text: "also print the new stat" },
    { name: "-v", value: "aclVersion", text: "only if the znode has this version" },
    { name: "-R", text: "also change all znodes below" },
  ],
  words: ["path", "acl"],
  run: async ({ client, session, show, remark, tolerate }, args) => {
    const path = session.resolve(wordAt(args, 0));
    const acl = parseAcl(wordAt(args, 1), tolerate);
    const version = versionOf(setAcl, args);
    if (!args.flags.has("-R")) {
      const stat = await client.setAcl(path, acl, version);
      show({ path, changed: 1, stat }, () => statIfWanted(args, stat));
      return;
    }
    let changed = 0;
    let failure: ZkError | undefined;
    for await (const found of walkTree(client, path)) {
      try {
        await client.setAcl(found, acl, version);
        changed += 1;
      } catch (error) {
        if (!(error instanceof ZkError) || error.code === "connectionLoss") throw error;
        // A failure at one node does not stop the change of the others.
        if (failure !== undefined) remark(failure.message);
        failure = error;
      }
    }
    if (failure !== undefined) throw failure;
    show({ path, changed });
  },
};
