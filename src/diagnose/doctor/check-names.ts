/** The names of the checks that a user may choose or skip. The command's help needs them too. */
export const CHECK_NAMES: readonly string[] = [
  ...["voters", "disk-fills", "data-in-tmp", "disk-slow", "lost-disk", "unsafe-settings", "names"],
  ...["ids", "lists", "ports", "too-large", "counters", "connections", "memory", "clocks"],
  ...["open-door", "monitoring", "systems"],
];

/** The most nodes that the walk of the tree visits, unless the user asks for more. */
export const NODES_MAX = 20_000;
