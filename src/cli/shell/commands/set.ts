/** `set`: replaces the data of a node. */
import { explainingSize, fromFileFlag, readData } from "../data-file.ts";
import { statIfWanted } from "../format-stat.ts";
import { versionOf, wordAt, usageError } from "../shell-command.ts";
import type { ShellArguments, ShellCommand } from "../shell-command.ts";
import type { ShellContext } from "../shell-context.ts";

export const set: ShellCommand = {
  name: "set",
  flags: [
    { name: "-s", text: "also print the new stat" },
    { name: "-v", value: "version", text: "only if the znode has this version" },
    { name: "-b", text: "the data is in base64" },
    fromFileFlag,
  ],
  words: ["path", "[data]"],
  olderWord: "version",
  fits: ({ flags, words }) => words.length === (flags.has("--file") ? 1 : 2),
  run: async (context, args) => {
    const { client, session, show, remark, isSingle } = context;
    const path = session.resolve(wordAt(args, 0));
    const version = versionOf(set, args);
    const data = await dataOf(context, args);
    const stat = await explainingSize(data, client.setData(path, data, version));
    show({ path, stat }, () => statIfWanted(args, stat));
    if (isSingle && data === "-") remark("The data is now '-'; '--file -' reads standard input");
  },
};

async function dataOf(context: ShellContext, args: ShellArguments): Promise<Buffer | string> {
  const text = args.words[1];
  const file = args.flags.get("--file");
  if (file === undefined) {
    if (text === undefined) throw usageError(set, "data is missing");
    return args.flags.has("-b") ? parseBase64(text) : text;
  }
  if (text === undefined && !args.flags.has("-b")) return readData(context, file);
  throw usageError(set, "--file cannot be combined with data or -b");
}

function parseBase64(text: string): Buffer {
  const digits = text.replace(/={0,2}$/u, "");
  if (/^[A-Za-z0-9+/]*$/u.test(digits) && digits.length % 4 !== 1)
    return Buffer.from(text, "base64");
  throw usageError(set, `-b needs data in base64, not '${text}'`);
}
