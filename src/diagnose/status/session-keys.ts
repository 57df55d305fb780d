/** Compares the session keys of the servers. No I/O. */
import { SESSION_PASSWORDS_KEY } from "../../config/index.ts";
import { ZOOKEEPER_KEY, lackingKeys, noSessionKeys } from "../../wire/index.ts";
import { reportOf, type Probe } from "./gather-status.ts";

const SESSION_KEYS_PAGE = "see 'ensemble docs security/session-keys'";

/** Returns why some sessions could not move to this server; null if all can. */
export function findKeyFault(probe: Probe, probes: readonly Probe[]): string | null {
  const all = probes.flatMap((each) => reportOf(each)?.sessionKeys ?? []);
  const lacking = lackingKeys(reportOf(probe)?.sessionKeys.accepted ?? [], all);
  return lacking.length === 0 ? null : `Others use the session key ${lacking.join(" and ")}`;
}

/** Returns the next step of a rotation. */
export function adviseOnSessionKeys(probes: readonly Probe[]): string[] {
  const servers = probes.flatMap((probe) => {
    const keys = reportOf(probe)?.sessionKeys;
    return keys ? { ...keys, name: probe.member.name, hasFile: keys !== noSessionKeys } : [];
  });
  if (new Set(servers.map(({ accepted }) => accepted.join())).size > 1) {
    const lists = servers.map(({ name, accepted }) => `${name} has ${accepted.join(", ")}`);
    const verb = servers.every(({ hasFile }) => hasFile)
      ? "reload them"
      : "restart them one at a time";
    return [`give all servers the same session keys, and ${verb}: ${lists.join("; ")}`];
  }
  const stale = servers.filter(({ used }) => used.length > 1).map(({ name }) => name);
  if (stale.length > 0)
    return [`restart ${stale.join(", ")} one at a time: clients there use an old session key`];
  if (servers.some(({ hasFile, accepted }) => hasFile && accepted.includes(ZOOKEEPER_KEY))) {
    const why = `which protect nothing while '${ZOOKEEPER_KEY}' is listed`;
    return [`continue the rotation of the session keys, ${why}: ${SESSION_KEYS_PAGE}`];
  }
  const isRotating = servers.some(({ accepted }) => accepted.length > 1);
  return isRotating ? [`continue the rotation of the session keys: ${SESSION_KEYS_PAGE}`] : [];
}

/** Returns whether a rollback that the settings prepare would keep all sessions. */
export function adviseOnRollback(probes: readonly Probe[]): string[] {
  const reports = probes.flatMap((probe) => reportOf(probe) ?? []);
  if (!reports.some(({ passwords }) => passwords?.wanted === "zookeeper")) return [];
  const leader = reports.find(({ unsettledCount }) => unsettledCount !== null);
  const count = leader?.passwords?.phase === "zookeeper" ? leader.unsettledCount : null;
  const setting = `${SESSION_PASSWORDS_KEY}=zookeeper`;
  const all = reports.map(({ sessionKeys }) => sessionKeys);
  if (lackingKeys([ZOOKEEPER_KEY], all).length > 0)
    return [`remove the key file's keys, which override ${setting}: ${SESSION_KEYS_PAGE}`];
  if (count === 0) return [`roll back now, which keeps all sessions, or remove ${setting}`];
  // ZooKeeper's members and leaders report nothing, and the rollback has begun.
  if (reports.some(({ passwords }) => passwords === null)) return [];
  const left = count === null ? "the sessions" : `${count} of the sessions`;
  return [`wait before a rollback: ${left} may still hold a keyed password`];
}
