/** The admin command `safety`, which lists what the server leaves open. ZooKeeper lacks it. */
import { findRisks, type Finding } from "../../safety/index.ts";
import type { ServerFacts, ServerParts } from "../server-facts.ts";
import type { AdminCommand, CommandContext, CommandResult } from "./admin-command.ts";

export const safetyCommands: readonly AdminCommand[] = [
  { names: ["safety"], needsServer: false, run: reportSafety },
];

/** Returns the findings of a server that has read its disk. */
export function readFindings(
  {
    config,
    tls,
    gate,
    clock,
    fileWatch,
  }: Pick<ServerFacts, "config" | "tls" | "gate" | "clock" | "fileWatch">,
  { replica, ensemble, clients }: Pick<ServerParts, "replica" | "ensemble" | "clients">,
  showPath = (path: string): string => path,
): Finding[] {
  const { count, paths, missing } = clients.inheritance.openHeirs.latest();
  return findRisks({
    config,
    own: ensemble.own,
    tls,
    nowMs: clock.wallMs(),
    openNodes: replica.tree.openNodes,
    openHeirs: { count, paths: paths.map(showPath), missing: new Set([...missing].map(showPath)) },
    votersWithoutInheritance: clients.inheritance.votersWithout,
    ...fileWatch.latest(),
    hasGuessableSessions: clients.authenticator.sessionKeys.isGuessable,
    plainLinkCount: gate.plainLinks.length,
    tokenKeysProblem: clients.authenticator.tokens?.keys.problem ?? null,
  });
}

async function reportSafety({ facts, rights }: CommandContext): Promise<CommandResult<"safety">> {
  await facts.fileWatch.search();
  await facts.parts?.clients.inheritance.openHeirs.search();
  if (facts.parts !== undefined)
    return { data: { findings: readFindings(facts, facts.parts, rights.showPath) } };
  return { statusCode: 503, data: { error: "The server is still loading its data" } };
}
