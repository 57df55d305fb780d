/**
 * `reconfig`: changes the members of the ensemble, by additions and removals or by a complete list.
 */
import { EnsembleError, messageOf } from "../../../base/index.ts";
import type { MembershipChange } from "../../../client/index.ts";
import { readForeignText } from "../../../system/files/index.ts";
import { statIfWanted } from "../format-stat.ts";
import { usageError, type ShellArguments, type ShellCommand } from "../shell-command.ts";
import type { ShellContext } from "../shell-context.ts";

export const reconfig: ShellCommand = {
  name: "reconfig",
  flags: [
    { name: "-s", text: "also print the new stat" },
    {
      name: "-v",
      value: "version",
      text: "only if the configuration has this version, in hexadecimal",
    },
    { name: "-add", value: "members", text: "server.N=host:port:port[:role];port[,…]" },
    { name: "-remove", value: "ids", text: "N[,…]" },
    { name: "-members", value: "members", text: "all future members, in the form of -add" },
    { name: "-file", value: "path", text: "the same from a file, one per line" },
  ],
  run: async (context, args) => {
    const { client, show } = context;
    const fromVersion = fromVersionOf(args);
    const change = changeOf(args);
    if ("remove" in change) await requireMembers(context, change.remove?.map(BigInt) ?? []);
    const { version, text, stat } = await client.reconfigure(change, { fromVersion });
    show({ version, text, stat }, () => [
      "Committed new configuration:",
      text,
      ...statIfWanted(args, stat),
    ]);
  },
};

/** The servers ignore an unknown id, so the member that was meant would stay. */
async function requireMembers(
  { client, isZkCli, remark }: ShellContext,
  ids: readonly bigint[],
): Promise<void> {
  if (ids.length === 0) return;
  const [, { text }] = await Promise.all([client.sync(), client.getConfig()]);
  const members = (text.match(/(?<=^server\.)\d+(?==)/gmu) ?? []).map(BigInt);
  const unknown = ids.find((id) => !members.includes(id));
  // A standalone server and a restored ZooKeeper leader list no members.
  if (unknown === undefined || members.length === 0) return;
  const reason = `the members are ${members.join(", ")}`;
  if (!isZkCli) throw new EnsembleError("refused", `Cannot remove server ${unknown}: ${reason}`);
  remark(`'${unknown}' is ignored: ${reason}`);
}

function changeOf({ flags }: ShellArguments): MembershipChange {
  const add = flags.get("-add");
  const remove = flags.get("-remove");
  const members = flags.get("-members");
  const file = flags.get("-file");
  const isPartial = add !== undefined || remove !== undefined;
  const isWhole = members !== undefined || file !== undefined;
  if (isPartial === isWhole || (members !== undefined && file !== undefined)) {
    const problem = "use -add and -remove, or -members, or -file";
    throw usageError(reconfig, problem);
  }
  if (members !== undefined) return { members: members.split(",") };
  if (file !== undefined) return { members: linesOf(file) };
  return { add: add?.split(",") ?? [], remove: remove?.split(",").map(parseId) ?? [] };
}

/**
 * Reads the members from a server's dynamic configuration file. Drops the version, which the
 * servers set themselves.
 */
function linesOf(file: string): string[] {
  let text: string;
  try {
    text = readForeignText(file);
  } catch (error) {
    throw usageError(reconfig, `-file cannot be read: ${messageOf(error)}`);
  }
  const lines = text.split(/\r\n|\r|\n/u).map((line) => line.trim());
  return lines.filter((line) => line !== "" && !/^(#|!|version\b)/u.test(line));
}

function parseId(text: string): bigint {
  if (!/^\d{1,18}$/u.test(text)) throw usageError(reconfig, `-remove needs ids, not '${text}'`);
  return BigInt(text);
}

function fromVersionOf({ flags }: ShellArguments): bigint {
  const text = flags.get("-v");
  if (text === undefined) return -1n;
  if (!/^[0-9a-f]{1,16}$/iu.test(text)) {
    throw usageError(reconfig, `-v needs a version in hexadecimal, not '${text}'`);
  }
  return BigInt(`0x${text}`);
}
