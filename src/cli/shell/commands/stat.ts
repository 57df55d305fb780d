/** `stat`: prints a node's Stat. */
import { ZkError } from "../../../client/index.ts";
import { formatStat } from "../format-stat.ts";
import { watchOf, wordAt, type ShellCommand } from "../shell-command.ts";

export const stat: ShellCommand = {
  name: "stat",
  flags: [{ name: "-w", text: "watch, also for a znode that does not exist yet" }],
  words: ["path"],
  olderWord: "watch",
  run: async (context, args) => {
    const path = context.session.resolve(wordAt(args, 0));
    const found = await context.client.exists(path, watchOf(context, args));
    if (found === null) throw ZkError.withCode("noNode", "print stat of", { path });
    context.show({ path, stat: found }, () => formatStat(found));
  },
};
