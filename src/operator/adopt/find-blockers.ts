/** Preflight checks for an import: the operator's own, and some more. */
import { isLoopback } from "../../base/index.ts";
import type { QuorumConfig } from "../../wire/index.ts";
import { CONDITIONS } from "../api/conditions.ts";
import { checkImport } from "../members/imported-servers.ts";
import { describeTakenIds, firstFreeSid, hasFreeIds } from "../plan/import.ts";
import { finding, type Finding } from "./finding.ts";
import type { OldServer } from "./read-old-server.ts";

const CHECK_MS_MAX = 30_000;

/** Returns the refusals that the operator would report in the condition `Imported`. */
export async function findRefusals(
  servers: readonly string[],
  credentials: string | null,
): Promise<Finding[]> {
  const findings: Finding[] = [];
  const signal = AbortSignal.timeout(CHECK_MS_MAX);
  for await (const found of checkImport({ servers, credentials }, signal)) {
    if ("kind" in found) findings.push(refusal(found.reason, found.message));
  }
  // An unreachable server is indistinguishable from an unlisted one.
  const isIncomplete = findings.some(({ about }) => about === "ServersUnreachable");
  return findings.filter(({ about }) => !isIncomplete || about !== "ServersUnlisted");
}

/** Returns the obstacles that follow from the membership and the versions. */
export function findObstacles(
  config: QuorumConfig | null,
  servers: readonly OldServer[],
  replicas: number,
): Finding[] {
  const lines = [...(config?.servers.values() ?? [])];
  const findings: Finding[] = [];
  const ids = lines.map(({ sid }) => ({ sid: Number(sid), address: "", line: "" }));
  if (!hasFreeIds(firstFreeSid(ids), replicas)) {
    findings.push(finding("blocks", "IdsTaken", describeTakenIds(ids)));
  }
  const local = lines.filter(({ addresses }) => addresses.some(({ host }) => isLoopback(host)));
  if (local.length > 0) {
    const keys = local.map(({ sid }) => `server.${sid}`).join(", ");
    const fix = "Use addresses that pods can reach.";
    findings.push(
      finding("blocks", "Loopback", `Pods cannot reach the loopback address of ${keys}`, fix),
    );
  }
  for (const { name, report } of servers) {
    const version = /^3\.[0-6]\.\d+/u.exec(report.version ?? "")?.[0];
    if (version === undefined) continue;
    const fix = "Upgrade it to 3.8 or 3.9 first. Imports from before 3.7 are not tested.";
    findings.push(finding("blocks", "Version", `${name} runs ZooKeeper ${version}`, fix));
  }
  return findings;
}

const FIXES: Readonly<Record<string, string>> = {
  ServersUnreachable:
    "All old servers must serve clients without TLS. Start the server, or correct its address.",
  ServersUnlisted: "List the client addresses of all old servers.",
};

function refusal(reason: string, message: string): Finding {
  const fix = FIXES[reason] ?? CONDITIONS.Imported.reasons[reason]?.meaning ?? "";
  return finding("blocks", reason, message, fix.replaceAll("`", ""));
}
