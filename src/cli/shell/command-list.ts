/**
 * The names of the shell's commands by group, each with its summary. This file loads none of the
 * commands, so the program's help can list them at no cost to a server's start.
 */

const groups = {
  Look: {
    ls: "list a node's children",
    tree: "draw a node and everything below it",
    find: "find nodes by name, size, number of children or age",
    get: "print a node's data",
    stat: "print a node's stat",
    diff: "compare two subtrees, also of different ensembles",
    getAcl: "print a node's access control list",
    getAllChildrenNumber: "count the nodes below a node, at any depth",
    getEphemerals: "list this session's ephemeral nodes whose paths start with a prefix",
    listquota: "print a node's quota and its use; -1: no limit",
  },
  Change: {
    create: "create a node",
    set: "replace a node's data",
    edit: "change a node's data in $VISUAL or $EDITOR",
    cp: "copy a node or a subtree, also to another ensemble",
    mv: "move a subtree in one transaction",
    delete: "delete a node without children",
    deleteall: "delete a node and everything below it",
    setAcl: "replace a node's access control list, for example with world:anyone:cdrwa",
    setquota: "limit the nodes or bytes of a subtree; one flag at a time",
    delquota: "remove a node's quota, or the limit that a flag names",
  },
  Watch: {
    watch: "print a line for each change of a node until Ctrl-C, and run a command",
    addWatch: "watch a node and everything below it, until the watch is removed",
    removewatches: "remove this session's watches on a node",
    printwatches: "turn the events of watches on or off; without a word, print the setting",
  },
  Ensemble: {
    config: "print the members of the ensemble",
    reconfig: "change the members of the ensemble: add and remove some, or replace all",
    sync: "wait until the server has caught up with the leader",
    blame: "find out who deleted a node, from an archive or a server's dataDir",
  },
  Session: {
    cd: "go to the node at which relative paths begin",
    pwd: "print the node at which relative paths begin",
    addauth: "present credentials (for example digest user:password)",
    whoami: "print the identities of this session",
    connect: "end the session and open another one, optionally on other servers",
    close: "end the session, but not the shell",
    history: "list the previous lines with their numbers",
    redo: "repeat a line of the history",
    version: "print the version of this shell",
    help: "list the commands, or explain one",
    quit: "end the session and the shell",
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
