/** Handles `-s HOST` after a single command, where zkCli reads `-s` as "stat" or "sequential". */

const HOSTS = /^[\w:[](?:[\w.:%[\]-]|, *)*(?:\/.*)?$/u;
const PORT = /:\d+(?:[,/]|$)/u;

/**
 * Returns the words to run and their server. Warns if a word may have been meant as the server.
 *
 * @param isDefault whether no option before the command has named `server`.
 */
export function readTrailingServer(
  words: readonly string[],
  { server, isDefault }: { readonly server: string; readonly isDefault: boolean },
  remark: (line: string) => void,
): { words: readonly string[]; server: string } {
  const own = words.includes("--") ? words.slice(0, words.indexOf("--")) : words;
  const at = own.findIndex(
    (word, index) => ["-s", "--server"].includes(word) && HOSTS.test(own[index + 1] ?? ""),
  );
  const name = own[0] ?? "";
  const named = own[at + 1] ?? "";
  if (at < 0 || !(isDefault || PORT.test(named))) return { words, server };
  // These only read, and ignore the value of a surplus word. Elsewhere it may be data.
  const isServer = isDefault && PORT.test(named) && ["get", "ls"].includes(name);
  const used = isServer ? named : server;
  const order = `ensemble shell -s HOST:PORT ${name} ...`;
  remark(`warning: using the server ${used}. To choose one, put -s before the command: ${order}`);
  return { words: isServer ? words.toSpliced(at, 2) : words, server: used };
}
