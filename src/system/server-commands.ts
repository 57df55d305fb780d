/** The commands that run a server in their own process. */
export const SERVER_COMMANDS: readonly string[] = ["server", "container", "zk-server", "member"];
