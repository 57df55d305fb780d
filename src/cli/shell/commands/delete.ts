/** `delete`: removes a node without children. */
import { ZkError, type EnsembleClient } from "../../../client/index.ts";
import { dryRunFlag, versionOf, wordAt, type ShellCommand } from "../shell-command.ts";

export const deleteNode: ShellCommand = {
  name: "delete",
  flags: [{ name: "-v", value: "version", text: "only if the znode has this version" }, dryRunFlag],
  words: ["path"],
  olderWord: "version",
  run: async ({ client, session, show }, args) => {
    const path = session.resolve(wordAt(args, 0));
    const version = versionOf(deleteNode, args);
    const dryRun = args.flags.has("--dry-run");
    if (dryRun) await checkDelete(client, path, version);
    else await client.delete(path, version);
    show({ path, count: 1, dryRun }, () => (dryRun ? [`Would delete ${path}`] : []));
  },
};

/** Fails as the deletion would, as far as the node's stat shows it. */
async function checkDelete(client: EnsembleClient, path: string, version: number): Promise<void> {
  const stat = await client.exists(path);
  if (stat === null) throw ZkError.withCode("noNode", "delete", { path });
  if (![-1, stat.version].includes(version)) {
    throw ZkError.withCode("badVersion", "delete", { path });
  }
  if (stat.numChildren > 0) throw ZkError.withCode("notEmpty", "delete", { path });
}
