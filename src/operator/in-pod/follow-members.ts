/**
 * Tells a running member which servers the operator lists. A new one can then catch up before it is
 * added to the membership, and an imported one can serve its clients after it was removed.
 */
import { QuorumConfigError, parseQuorumConfig, type ServerSpec } from "../../wire/index.ts";
import { watchText, type FileWatch } from "../local/file-watch.ts";
import { openMounted } from "./mounted.ts";

/** If both files have a server, the later one counts. */
const FILES = ["imported", "members"];

export function followMembers(
  configFolder: string,
  server: { expect(lines: readonly ServerSpec[]): void },
): FileWatch {
  const lists = FILES.map((): ServerSpec[] => []);
  const watches = FILES.map((name, index) =>
    watchText(openMounted(configFolder).fileOf(name), "", (text) => {
      lists[index] = parseServers(text ?? "");
      server.expect([...new Map(lists.flat().map((line) => [line.sid, line])).values()]);
    }),
  );
  return { close: () => watches.forEach((watch) => watch.close()) };
}

function parseServers(text: string): ServerSpec[] {
  try {
    return [...parseQuorumConfig(text).servers.values()];
  } catch (error) {
    if (!(error instanceof QuorumConfigError)) throw error;
    return [];
  }
}
