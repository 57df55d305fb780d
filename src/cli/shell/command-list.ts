/**
 * The names of the shell's commands by group, each with its summary. This file loads none of the
 * commands, so the program's help can list them at no cost to a server's start.
 */

const groups = {
  Inspect: {
    ls: "list a znode's children",
    tree: "print a subtree",
    find: "find znodes by name, size, number of children or age",
    get: "print a znode's data",
    stat: "print a znode's stat",
    diff: "compare two subtrees, optionally across ensembles",
    getAcl: "print a znode's access control list",
    getAllChildrenNumber: "count the znodes below a znode, at any depth",
    getEphemerals: "list this session's ephemeral znodes whose paths start with a prefix",
    listquota: "print a znode's quota and usage; -1 means unlimited",
  },
  Change: {
    create: "create a znode",
    set: "replace a znode's data",
    edit: "change a znode's data in $VISUAL or $EDITOR",
    cp: "copy a znode or subtree, optionally to another ensemble",
    mv: "move a subtree in one transaction",
    delete: "delete a znode without children",
    deleteall: "delete a znode and everything below it",
    setAcl: "replace a znode's access control list, for example with world:anyone:cdrwa",
    setquota: "limit the znodes or bytes of a subtree; one flag at a time",
    delquota: "remove a znode's quota, or the limit that a flag names",
  },
  Watch: {
    watch: "print a line for each change of a znode until Ctrl-C, and run a command",
    addWatch: "watch a znode and everything below it, until the watch is removed",
    removewatches: "remove this session's watches on a znode",
    printwatches: "turn printing of watch events on or off, or show the setting",
  },
  Ensemble: {
    config: "print the members of the ensemble",
    reconfig: "change the members of the ensemble: add and remove some, or replace all",
    sync: "wait until the server has caught up with the leader",
    blame: "find out who deleted a znode, from an archive or a server's dataDir",
  },
  Session: {
    cd: "change the current znode, the base for relative paths",
    pwd: "print the current znode",
    addauth: "present credentials (for example digest user:password)",
    whoami: "print the identities of this session",
    connect: "end the session and open another one, optionally on other servers",
    close: "close the session without exiting",
    history: "list the previous lines with their numbers",
    redo: "repeat a line of the history",
    version: "print the version of this shell",
    help: "list the commands, or explain one",
    quit: "close the session and exit",
  },
} as const;

type Groups = typeof groups;

export type CommandName = { [Title in keyof Groups]: keyof Groups[Title] }[keyof Groups];

export interface CommandSummary {
  readonly group: string;
  readonly name: CommandName;
  readonly summary: string;
}

/** All commands, in the order of the help. */
export const summaries: readonly CommandSummary[] = Object.entries(groups).flatMap(
  ([group, members]) =>
    Object.entries<string>(members).map(([name, summary]) => {
      return { group, name: name as CommandName, summary };
    }),
);

/** Returns the list of commands by group, one line each. */
export function listCommands(): string[] {
  const width = Math.max(...summaries.map(({ name }) => name.length));
  const lines = summaries.flatMap(({ group, name, summary }, index) => [
    ...(group === summaries[index - 1]?.group ? [] : [`${group}:`]),
    `  ${name.padEnd(width)}  ${summary}`,
  ]);
  return [...lines, "'help NAME' lists the flags of a command. Every command takes --json."];
}
