/** `get`: prints a node's data as it is, in base64, or as a table of bytes. */
import { writeData } from "../data-file.ts";
import { formatHexDump } from "../format-hex-dump.ts";
import { statIfWanted } from "../format-stat.ts";
import { watchOf, wordAt, usageError, type ShellCommand } from "../shell-command.ts";

export const get: ShellCommand = {
  name: "get",
  flags: [
    { name: "-s", text: "also print the stat" },
    { name: "-w", text: "watch for a change" },
    { name: "-b", text: "as base64" },
    { name: "-x", text: "as a hex dump" },
    {
      name: "--file",
      value: "file",
      text: "write the data to a file, without a trailing newline; '-' is standard output",
    },
  ],
  words: ["path"],
  olderWord: "watch",
  run: async (context, args) => {
    const { client, session, show, printData } = context;
    const file = args.flags.get("--file");
    const isEncoded = args.flags.has("-x") || args.flags.has("-b");
    if (file !== undefined && isEncoded) throw usageError(get, "use --file without -b and -x");
    const path = session.resolve(wordAt(args, 0));
    const { data, stat } = await client.getData(path, watchOf(context, args));
    const bytes = data ?? Buffer.from("null");
    if (file !== undefined) await writeData(context, file, data ?? Buffer.alloc(0));
    else if (!isEncoded) printData(Buffer.concat([bytes, Buffer.from("\n")]));
    const encode = (): string =>
      args.flags.has("-x") ? formatHexDump(bytes) : bytes.toString("base64");
    show({ path, data, stat }, () => [
      ...(isEncoded ? [encode()] : []),
      ...statIfWanted(args, stat),
    ]);
  },
};
