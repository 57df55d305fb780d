/** Handles `-s HOST` after a single command, where zkCli reads `-s` as "stat" or "sequential". */
import { EnsembleError } from "../../base/index.ts";

const HOSTS = /^[\w:[](?:[\w.:%[\]-]|, *)*(?:\/.*)?$/u;
const PORT = /:\d+(?:[,/]|$)/u;

/**
 * Returns the words to run and their server. Warns if a word may have been meant as the server.
 *
 * @param isDefault whether no option before the command has named `server`.
 * @throws EnsembleError `usage` if an address would be written to the default server as data.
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
  const order = `ensemble shell -s HOST:PORT ${name} ...`;
  const isLikelyServer = isDefault && PORT.test(named);
  if (isLikelyServer && ["create", "set"].includes(name)) {
    const problem = `Cannot run ${name}: '${named}' after -s may be the server or the data`;
    throw new EnsembleError("usage", `${problem}. Name the server before the command: ${order}`);
  }
  // These only read, and ignore the value of a surplus word.
  const isServer = isLikelyServer && ["get", "ls"].includes(name);
  const used = isServer ? named : server;
  remark(`warning: using the server ${used}. To choose one, put -s before the command: ${order}`);
  return { words: isServer ? words.toSpliced(at, 2) : words, server: used };
}
