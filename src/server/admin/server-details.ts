/**
 * The lines that `srvr more` adds to the answer of `srvr`, also while the server does not serve.
 * With them, the client port alone tells why a server is not ready. The answer to plain `srvr`
 * stays ZooKeeper's, and ZooKeeper ignores the second word.
 */
import { describeStreak, hashText, isLoopback } from "../../base/index.ts";
import { describeIgnored } from "../../config/index.ts";
import { CONFIG_PATH, isAllowed } from "../../tree/index.ts";
import {
  Perms,
  formatHex,
  formatQuorumConfig,
  formatStanding,
  parentPath,
  participantsOf,
} from "../../wire/index.ts";
import type { ClientConnection } from "../clients/client-connection.ts";
import { reportTenants } from "../tenants/index.ts";
import type { ReadinessCause } from "./readiness.ts";
import type { ServerFacts, ServerParts } from "./server-facts.ts";

/** Whether the bytes after `srvr` or `cons` ask for the details. */
export function asksForDetails(rest: Buffer): boolean {
  return rest.toString("latin1", 0, 5) === " more";
}

export function formatDetails(
  facts: ServerFacts,
  causes: readonly ReadinessCause[],
  caller: ClientConnection,
): string {
  const { adminPort, config, parts } = facts;
  const ensembleId = parts?.replica.peer.ensembleId ?? null;
  const historyId = parts?.replica.peer.historyId ?? null;
  const scheme = facts.tls.admin === null ? "http" : "https";
  const learners = [...(parts?.replica.peer.leader?.learners() ?? [])];
  const showsMembers = config.replicated && parts !== undefined && maySeeMembers(facts, caller);
  const members = showsMembers ? formatQuorumConfig(facts.membersAt(caller)).split("\n") : [];
  const { tickTimeMs: tickTime, initLimitTicks: initLimit, syncLimitTicks: syncLimit } = config;
  const timing = { tickTime, initLimit, syncLimit };
  const usesMajority = config.replicated && parts !== undefined && facts.members.groups.size === 0;
  const keys = facts.settings.sessionKeys.ids;
  const lines = [
    `Server id: ${config.replicated ? facts.sid : "none"}`,
    `Feeds: ${parts?.clients.feeds.count ?? 0}`,
    ...(ensembleId === null ? [] : [`Ensemble id: ${ensembleId}`]),
    ...(historyId === null ? [] : [`History id: ${historyId}`]),
    ...(parts === undefined ? [] : formatData(parts)),
    ...(adminPort === null ? [] : [`Admin port: ${adminPort} ${scheme}`]),
    ...(config.admin.commandUrl === "/commands" ? [] : [`Admin path: ${config.admin.commandUrl}`]),
    ...(isLoopback(config.admin.address) ? [`Admin address: ${config.admin.address}`] : []),
    ...(facts.tls.admin?.settings.takesPlain === false ? ["Admin HTTPS: required"] : []),
    ...causes.map(({ code, message }) => `Cause: ${code}: ${message.replaceAll("\n", " ")}`),
    ...(showsMembers ? Object.entries(timing).map((pair) => `Setting: ${pair.join("=")}`) : []),
    `Loaded: ${process.pid} ${Math.floor(performance.now() - facts.settings.loadedMs)}`,
    ...facts.settings.awaitingRestart.map((key) => `Awaiting restart: ${key}`),
    ...formatFailures(facts),
    ...learners
      .filter(({ stage }) => stage === "synced")
      .map(({ sid, reachedZxid }) => `Learner: ${sid} ${formatHex(reachedZxid)}`),
    ...[...(parts?.replica.peer.learners() ?? [])].flatMap(({ link, sid }) => {
      const catchUp = parts?.replica.logSync.catchUps.get(link);
      return catchUp?.isFallingBehind === true ? `Too slow: ${sid} ${catchUp.describeRates()}` : [];
    }),
    ...formatRoom(facts, caller),
    ...formatAlerts(facts, caller),
    ...(keys ? [`Session keys: ${keys.accepted.join()} used ${keys.used.join()}`] : []),
    ...(usesMajority ? [`Voters: ${participantsOf(facts.members).length}`] : []),
    ...members.map((line) => `Member: ${line}`),
  ];
  return `${lines.join("\n")}\n`;
}

/** Only for `srvr more tenants`: clients send `srvr more`, and this visits every connection. */
export function formatTenants(facts: ServerFacts, rest: Buffer, caller: ClientConnection): string {
  const { config } = facts;
  const { tenancy } = config.auth;
  if (!tenancy || facts.mode === null || rest.toString("latin1", 5, 13) !== " tenants") return "";
  // A hash of passwords would let anyone test guesses.
  const grants = tenancy.tenants.map((one) =>
    JSON.stringify({ ...one, password: !one.password, previousPassword: !one.previousPassword }),
  );
  const digest = hashText(`${tenancy.closeRoot}${grants.sort().join()}`);
  const lines = reportTenants(config, facts.tree, facts.clients).map((tenant, at) => {
    const maySee = config.live.fourLetterWords.has("conf") || mayRead(facts, "/", caller);
    const hidden = !maySee && { name: `#${at + 1}`, path: "hidden", revision: null };
    return `Tenant: ${JSON.stringify({ ...tenant, ...hidden })}\n`;
  });
  return `Tenancy: ${digest} ${tenancy.closeRoot ? "closed" : "open"}\n${lines.join("")}`;
}

function formatData({ replica: { peer, tree }, storage }: ServerParts): string[] {
  const { restraint, shortLog } = peer;
  return [
    `Branch: ${formatStanding(peer.standing)}`,
    `Stored nodes: ${tree.nodeCount}`,
    `Volume: ${peer.volumeState}`,
    ...(restraint ? [`Restraint: ${restraint.rule}: ${restraint.reason}`] : []),
    ...(storage.unprovenCount ? [`Unproven: ${storage.unprovenCount}`] : []),
    ...(shortLog ? [`Short log: ${shortLog}`] : []),
  ];
}

/** Returns failures and ignored settings. A reload error may quote values, so it needs `conf`. */
function formatFailures({ parts, settings, config, openMs }: ServerFacts): string[] {
  const { failedReloads: reloads } = settings;
  const error = config.live.fourLetterWords.has("conf") ? {} : { error: "see its log" };
  return [
    `Ports open: ${openMs}`,
    ...(parts?.reach.failures ?? []).map(
      ({ id, kind, stage, address, text }) => `Failing: ${id} ${kind} ${stage} ${address} ${text}`,
    ),
    ...(reloads ? [`Reloads: ${describeStreak({ ...reloads, ...error }, performance.now())}`] : []),
    ...describeIgnored(settings.newest.warnings).map((text) => `Ignored setting: ${text}`),
  ].map((line) => line.replaceAll(/\s/gu, " "));
}

/** Returns a leader's room for data, and the largest subtrees that the caller could find anyway. */
function formatRoom(facts: ServerFacts, caller: ClientConnection): string[] {
  const { room, clientBytes = 0 } = facts.parts?.memory ?? {};
  if (room === undefined) return [];
  const { state, usedBytes, maxBytes, serverId, memoryBytes, largest } = room;
  return [
    `Data room: ${state} ${usedBytes} ${maxBytes} ${serverId} ${memoryBytes}`,
    ...(clientBytes > 0 ? [`Client memory: ${clientBytes}`] : []),
    ...largest
      .filter(({ path }) => mayFind(facts, path, caller))
      .map(({ path, bytes, nodes }) => `Subtree: ${bytes} ${nodes} ${path}`),
  ];
}

function formatAlerts(facts: ServerFacts, caller: ClientConnection): string[] {
  const concerns = facts.health?.activeAlerts((path) =>
    mayFind(facts, path, caller) ? path.replaceAll(/\s/gu, " ") : "a znode",
  );
  if (concerns === undefined) return [];
  return [
    `Alerts: ${concerns.length}`,
    ...concerns.map(({ alert, isFault, message }) => {
      return `Alert: ${alert} ${isFault ? "fault" : "warning"}: ${message.replaceAll("\n", " ")}`;
    }),
  ];
}

/** Whether the caller may list all nodes above a path. */
function mayFind(facts: ServerFacts, path: string, caller: ClientConnection): boolean {
  for (let above = path; above.length > 1;) {
    above = parentPath(above);
    if (!mayRead(facts, above, caller)) return false;
  }
  return true;
}

/** Whether the caller could read the members anyway: with `conf`, or in a session without login. */
function maySeeMembers(facts: ServerFacts, caller: ClientConnection): boolean {
  return facts.config.live.fourLetterWords.has("conf") || mayRead(facts, CONFIG_PATH, caller);
}

function mayRead({ config, tree }: ServerFacts, path: string, caller: ClientConnection): boolean {
  const node = tree.getNode(path);
  if (node === undefined || !caller.identity.isAdmitted) return false;
  return config.skipAcl || isAllowed(tree.aclOf(node), Perms.read, caller.authInfo);
}
