/**
 * The lines that `srvr more` adds to the answer of `srvr`, also while the server does not serve.
 * With them, the client port alone tells why a server is not ready. The answer to plain `srvr`
 * stays ZooKeeper's, and ZooKeeper ignores the second word.
 */
import { formatHex, formatQuorumConfig } from "../../wire/index.ts";
import type { ReadinessCause } from "./readiness.ts";
import type { ServerFacts } from "./server-facts.ts";

/** Whether the bytes after `srvr` ask for the details. */
export function asksForDetails(rest: Buffer): boolean {
  return rest.toString("latin1", 0, 5) === " more";
}

export function formatDetails(facts: ServerFacts, causes: readonly ReadinessCause[]): string {
  const { adminPort, config, parts } = facts;
  const ensembleId = parts?.replica.peer.ensembleId ?? null;
  const scheme = facts.tls.admin === null ? "http" : "https";
  const learners = [...(parts?.replica.peer.leader?.learners() ?? [])];
  // The members are what `conf` shows, so its rule applies.
  const showsMembers = config.replicated && config.live.fourLetterWords.has("conf");
  const members = showsMembers && parts ? formatQuorumConfig(facts.members).split("\n") : [];
  const lines = [
    `Server id: ${config.replicated ? facts.sid : "none"}`,
    ...(ensembleId === null ? [] : [`Ensemble id: ${ensembleId}`]),
    ...(adminPort === null ? [] : [`Admin port: ${adminPort} ${scheme}`]),
    ...causes.map(({ code, message }) => `Cause: ${code}: ${message.replaceAll("\n", " ")}`),
    ...learners
      .filter(({ stage }) => stage === "synced")
      .map(({ sid, reachedZxid }) => `Learner: ${sid} ${formatHex(reachedZxid)}`),
    ...members.map((line) => `Member: ${line}`),
  ];
  return `${lines.join("\n")}\n`;
}
