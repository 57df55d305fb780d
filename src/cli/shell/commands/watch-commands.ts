/** `addWatch` and `removewatches`: set persistent watches, and remove watches of any kind. */
import type { RemovableWatches } from "../../../client/index.ts";
import { wordAt, usageError, type ShellCommand } from "../shell-command.ts";

export const addWatch: ShellCommand = {
  name: "addWatch",
  flags: [
    {
      name: "-m",
      value: "mode",
      text: "PERSISTENT: only the znode; PERSISTENT_RECURSIVE: also everything below",
    },
  ],
  words: ["path"],
  run: async ({ client, session, show, printEvent, limitBacklog, remark, isSingle }, args) => {
    const mode = (args.flags.get("-m") ?? "PERSISTENT_RECURSIVE").toUpperCase();
    if (mode !== "PERSISTENT" && mode !== "PERSISTENT_RECURSIVE") {
      throw usageError(addWatch, `'${mode}' is not a mode`);
    }
    const recursive = mode === "PERSISTENT_RECURSIVE";
    const path = session.resolve(wordAt(args, 0));
    await client.addWatch(path, limitBacklog(path, printEvent), { recursive });
    show({ path, recursive });
    if (isSingle) remark("The watch ends now, with this command's session; 'watch' keeps running");
  },
};

/** The flags in order of precedence: if several are given, the first one here counts. */
const kinds: readonly (readonly [flag: string, kind: RemovableWatches])[] = [
  ["-c", "children"],
  ["-d", "data"],
  ["-p", "persistent"],
  ["-r", "persistentRecursive"],
];

export const removewatches: ShellCommand = {
  name: "removewatches",
  flags: [
    { name: "-c", text: "watches on children" },
    { name: "-d", text: "watches on data" },
    { name: "-p", text: "persistent watches" },
    { name: "-r", text: "persistent recursive watches" },
    { name: "-a", text: "all watches (the default)" },
    { name: "-l", text: "for compatibility with zkCli; the shell always waits for a server" },
  ],
  words: ["path"],
  run: async ({ client, session, show }, args) => {
    const [, kind = "any"] = kinds.find(([flag]) => args.flags.has(flag)) ?? [];
    const path = session.resolve(wordAt(args, 0));
    await client.removeWatches(path, kind);
    show({ path, kind });
  },
};
