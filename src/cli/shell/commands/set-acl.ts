/** `setAcl`: replaces the access control list of a node, or of every node in a subtree. */
import { ZkError, hasCode } from "../../../client/index.ts";
import { walkAll } from "../../../client/walk-subtree.ts";
import { parseAcl } from "../acl-text.ts";
import { statIfWanted } from "../format-stat.ts";
import { versionOf, wordAt, type ShellCommand } from "../shell-command.ts";
import { childPaths } from "../walk-tree.ts";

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
    const refusalOf = (error: unknown): ZkError => {
      const endsAll = client.hasEnded || hasCode(error, "connectionLoss", "sessionExpired");
      if (error instanceof ZkError && !endsAll) return error;
      throw error;
    };
    const visit = async (node: string): Promise<string[]> => {
      // The server answers the listing after the change, which may be what allows it.
      const [change, listing] = await Promise.all([
        client.setAcl(node, acl, version).catch(refusalOf),
        childPaths(client, node).catch(refusalOf),
      ]);
      if (!(change instanceof ZkError)) changed += 1;
      const refusal = [change, listing].find((result) => result instanceof ZkError);
      // A failure at one node does not stop the change of the others.
      if (refusal !== undefined && failure !== undefined) remark(failure.message);
      failure = refusal ?? failure;
      return listing instanceof ZkError ? [] : listing;
    };
    await walkAll([path], visit, { order: "depthFirst" });
    if (failure !== undefined) throw failure;
    show({ path, changed });
  },
};
