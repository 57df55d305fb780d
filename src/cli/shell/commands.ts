/** The commands of the shell, and the help that is generated from their descriptions. */
import { nearestName } from "../../base/index.ts";
import { CommandError } from "../output/command-error.ts";
import { addauth } from "./addauth.ts";
import { blame } from "./blame.ts";
import { listCommands, summaries } from "./command-list.ts";
import type { CommandName, CommandSummary } from "./command-list.ts";
import { config } from "./config.ts";
import { cp, mv } from "./copy-commands.ts";
import { getAllChildrenNumber, getEphemerals } from "./count-commands.ts";
import { create } from "./create.ts";
import { deleteNode } from "./delete.ts";
import { deleteall } from "./deleteall.ts";
import { delquota } from "./delquota.ts";
import { diff } from "./diff.ts";
import { edit } from "./edit.ts";
import { find } from "./find.ts";
import { getAcl } from "./get-acl.ts";
import { get } from "./get.ts";
import { listquota } from "./listquota.ts";
import { ls } from "./ls.ts";
import { reconfig } from "./reconfig.ts";
import { cd, close, connect, history, printwatches, pwd, quit, redo } from "./session-commands.ts";
import { setAcl } from "./set-acl.ts";
import { set } from "./set.ts";
import { setquota } from "./setquota.ts";
import { usageOf } from "./shell-command.ts";
import type { ShellCommand, ShellFlag } from "./shell-command.ts";
import { stat } from "./stat.ts";
import { sync } from "./sync.ts";
import { tree } from "./tree.ts";
import { version } from "./version.ts";
import { addWatch, removewatches } from "./watch-commands.ts";
import { watch } from "./watch.ts";
import { whoami } from "./whoami.ts";

/** All that the help has about a command. */
export interface CommandHelp extends CommandSummary {
  readonly usage: string;
  readonly flags: readonly ShellFlag[];
}

const help: ShellCommand = {
  name: "help",
  words: ["[command]"],
  isLocal: true,
  run: ({ show }, { words: [word] }) => {
    const wanted = word === undefined ? undefined : findCommand(word).name;
    const all = describeCommands();
    const one = all.find(({ name }) => name === wanted);
    if (one === undefined) show({ commands: all }, listCommands);
    else show(one, formatHelp);
  },
};

const commands: Readonly<Record<CommandName, ShellCommand>> = {
  ...{ ls, tree, find, get, stat, diff, getAcl, getAllChildrenNumber, getEphemerals, listquota },
  ...{ create, set, edit, cp, mv, delete: deleteNode, deleteall, setAcl, setquota, delquota },
  ...{ watch, addWatch, removewatches, printwatches, config, reconfig, sync, blame },
  ...{ cd, pwd, addauth, whoami, connect, close, history, redo, version, help, quit },
};

/** Commands of other shells and of older versions of zkCli, with their replacements. */
const otherNames = new Map([
  ["rmr", "deleteall"],
  ["ls2", "ls -s"],
  ["rm", "delete"],
  ["cat", "get"],
  ["mkdir", "create"],
]);

/** @throws CommandError `usage` for an unknown name; suggests the one that was probably meant. */
export function findCommand(name: string): ShellCommand {
  if (name === "exit") return quit;
  if (Object.hasOwn(commands, name)) return commands[name as CommandName];
  const nearest = otherNames.get(name) ?? nearestName(name, Object.keys(commands));
  const hint = nearest === null ? "try 'help'" : `did you mean '${nearest}'?`;
  throw new CommandError("usage", `Cannot run '${name}': there is no such command; ${hint}`);
}

/** Returns the help for all commands, in the order of their groups. */
export function describeCommands(): CommandHelp[] {
  return summaries.map((entry) => {
    const command = commands[entry.name];
    return { ...entry, usage: usageOf(command), flags: command.flags ?? [] };
  });
}

function formatHelp({ usage, summary, flags }: CommandHelp): string[] {
  const rows = flags.map(({ name, value = "", text }) => {
    return { left: `${name} ${value}`.trim(), text };
  });
  const width = Math.max(0, ...rows.map(({ left }) => left.length));
  const lines = rows.map(({ left, text }) => `  ${left.padEnd(width)}  ${text}`);
  return [usage, `  ${summary}`, ...lines];
}
