/**
 * The lines that `srvr more` adds to the answer of `srvr`, also while the server does not serve.
 * With them, the client port alone tells why a server is not ready. The answer to plain `srvr`
 * stays ZooKeeper's, and ZooKeeper ignores the second word.
 */
import { DETAIL_LINES, TENANT_LINES, formatLines } from "../../admin/index.ts";
import { ascending, describeStreak, hashText, isLoopback } from "../../base/index.ts";
import { listInSteps, mapInSteps, sortInSteps, type Stream } from "../../base/index.ts";
import { describeIgnored, describeRevocation, withoutSecrets } from "../../config/index.ts";
import { CONFIG_PATH } from "../../tree/index.ts";
import {
  Perms,
  formatHex,
  formatQuorumConfig,
  formatStanding,
  participantsOf,
} from "../../wire/index.ts";
import { showPaths, showTenants } from "../metrics/index.ts";
import { reportTenants } from "../tenants/index.ts";
import type { CallerRights } from "./caller-rights.ts";
import type { ReadinessCause } from "./readiness.ts";
import type { PortKind, ServerFacts } from "./server-facts.ts";

/** Whether the bytes after `srvr` or `cons` ask for the details. */
export function asksForDetails(rest: Buffer): boolean {
  return rest.toString("latin1", 0, 5) === " more";
}

/** Whether the bytes after `srvr` also ask for the tenants. */
export function asksForTenants(rest: Buffer): boolean {
  return rest.toString("latin1", 5, 13) === " tenants";
}

export function formatDetails(
  facts: ServerFacts,
  causes: readonly ReadinessCause[],
  rights: CallerRights,
  port: PortKind,
): string {
  const { adminPort, config, parts, settings } = facts;
  const peer = parts?.replica.peer;
  const { room, clientBytes = 0, reservedBytes = 0 } = parts?.memory ?? {};
  const showsMembers = config.replicated && parts !== undefined && maySeeMembers(facts, rights);
  const usesMajority = config.replicated && parts !== undefined && facts.members.groups.size === 0;
  const { tickTimeMs: tickTime, initLimitTicks: initLimit, syncLimitTicks: syncLimit } = config;
  const timing = Object.entries(showsMembers ? { tickTime, initLimit, syncLimit } : {});
  const alerts = facts.health?.activeAlerts((path) =>
    rights.showPath(path) === path ? path : "a znode",
  );
  const scheme = facts.tls.admin === null ? "http" : "https";
  return formatLines(DETAIL_LINES, {
    serverId: config.replicated ? facts.sid : "none",
    feeds: parts?.clients.feeds.count ?? 0,
    ensembleId: peer?.ensembleId,
    historyId: peer?.historyId,
    standing: peer && formatStanding(peer.standing),
    storedNodes: parts?.replica.tree.nodeCount,
    volumeState: peer?.volumeState,
    restraint: peer?.restraint,
    unprovenCount: parts?.storage.unprovenCount === 0 ? null : parts?.storage.unprovenCount,
    shortLog: peer?.shortLog,
    admin: adminPort === null ? null : { port: adminPort, scheme },
    adminPath: config.admin.commandUrl === "/commands" ? null : config.admin.commandUrl,
    adminAddress: isLoopback(config.admin.address) ? config.admin.address : null,
    adminHttps: facts.tls.admin?.settings.takesPlain === false ? "required" : null,
    causes,
    writes: parts?.clients.writeStop.isOn === true ? "off" : null,
    timing: timing.map(([key, value]) => ({ key, value })),
    loaded: { pid: process.pid, ageMs: Math.floor(performance.now() - settings.loadedMs) },
    awaitingRestart: settings.awaitingRestart,
    openMs: facts.openMs,
    peerFailures: parts && [...parts.reach.failures, ...parts.proof.failures],
    failedReloads: describeReloads(facts),
    ignoredSettings: describeIgnored(settings.newest.warnings),
    learners: [...(peer?.leader?.learners() ?? [])]
      .filter(({ stage }) => stage === "synced")
      .map(({ sid, reachedZxid }) => ({ id: sid, zxid: formatHex(reachedZxid) })),
    slowLearners: [...(peer?.learners() ?? [])].flatMap(({ link, sid }) => {
      const catchUp = parts?.replica.logSync.catchUps.get(link);
      return catchUp?.isFallingBehind === true ? { id: sid, rates: catchUp.describeRates() } : [];
    }),
    roomUse: room,
    fullHeapBytes: room?.heapBytes,
    clientBytes: room !== undefined && clientBytes > 0 ? clientBytes : null,
    reservedBytes: room !== undefined && reservedBytes > 0 ? reservedBytes : null,
    largest: room && showPaths(room.largest, rights.showPath),
    alertCount: alerts?.length,
    alerts: alerts?.map((one) => ({ ...one, weight: one.isFault ? "fault" : "warning" })),
    sessionKeys: settings.sessionKeys.ids,
    passwords: peer && {
      phase: peer.sessionKey?.phase ?? "zookeeper",
      wanted: config.live.hasZooKeeperPasswords ? "zookeeper" : "keyed",
    },
    unsettledCount: parts?.clients.renewal.unsettledCount,
    voterCount: usesMajority ? participantsOf(facts.members).length : null,
    members: showsMembers ? formatQuorumConfig(facts.membersAt(port)).split("\n") : [],
  });
}

const NO_TENANT_LINES = { tenancy: null, tenantsFile: null, revocations: [], tenants: [] };

/** Only for `srvr more tenants`: clients send `srvr more`, and this visits every connection. */
export function* formatTenants(facts: ServerFacts, rights: CallerRights): Stream<string> {
  const { config } = facts;
  const { tenancy, tenantsFile = { closeRoot: false, tenants: [] } } = config.auth;
  if (!tenancy || facts.mode === null) return;
  // A hash of passwords would let anyone test guesses.
  const grants = yield* mapInSteps(tenantsFile.tenants, (one) =>
    JSON.stringify(withoutSecrets(one)),
  );
  let digest = hashText(String(tenantsFile.closeRoot));
  for (const [at, grant] of (yield* sortInSteps(grants, ascending)).entries()) {
    digest = hashText(at === 0 ? grant : `,${grant}`, digest);
    yield;
  }
  const root = tenancy.closeRoot ? "closed" : "open";
  yield formatLines(TENANT_LINES, {
    ...NO_TENANT_LINES,
    tenancy: { digest, root },
    tenantsFile: facts.clients.tenants.fileState,
  });
  // As in the list of tenants, a name is for those who see the path. A revocation does not have it.
  const { revocations: revoked } = facts.settings;
  const subtrees = revoked.length === 0 ? [] : [...tenancy.tenants, ...tenancy.formerPaths];
  const isAnyHidden = subtrees.some(({ path }) => rights.showPath(path) !== path);
  const showsNames = rights.may(Perms.read, "/") && !isAnyHidden;
  for (const [at, one] of revoked.entries()) {
    const revocations = [describeRevocation(showsNames ? one : { ...one, name: `#${at + 1}` })];
    yield formatLines(TENANT_LINES, { ...NO_TENANT_LINES, revocations });
  }
  const reports = yield* listInSteps(reportTenants(config, facts.tree, facts.clients));
  for (const tenant of yield* showTenants(reports, rights.showPath)) {
    yield formatLines(TENANT_LINES, { ...NO_TENANT_LINES, tenants: [JSON.stringify(tenant)] });
  }
}

/** The error of a reload may quote values, so it needs `conf`. */
function describeReloads({ settings: { failedReloads }, config }: ServerFacts): string | null {
  if (!failedReloads) return null;
  const error = config.live.fourLetterWords.has("conf") ? {} : { error: "see its log" };
  return describeStreak({ ...failedReloads, ...error }, performance.now());
}

/** Whether the caller could read the members anyway: with `conf`, or in a session without login. */
function maySeeMembers({ config }: ServerFacts, rights: CallerRights): boolean {
  return config.live.fourLetterWords.has("conf") || rights.may(Perms.read, CONFIG_PATH);
}
