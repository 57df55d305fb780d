/** Interprets the settings and the list of members, for the checks. */
import { isLoopback, isWildcard } from "../../base/index.ts";
import { findConfigKey } from "../../config/keys/index.ts";
import type { ClientAddress, QuorumConfig, ServerSpec } from "../../wire/index.ts";
import { failuresToStop, votersOf } from "../status/quorum-margin.ts";
import { optional } from "./check.ts";
import type { Known, Settings, Subject } from "./facts.ts";

/** Returns the text of a key, or its default; empty if it has none. */
export function textOf({ texts }: Settings, key: string): string {
  return texts.get(key) ?? findConfigKey(key)?.default ?? "";
}

/** Returns settings that are complete only for the keys that are system properties in ZooKeeper. */
export function propertiesOf({ properties, settings }: Subject): Known<Settings> {
  return properties ?? settings;
}

export function isOn(settings: Settings, key: string): boolean {
  return /^(true|yes)$/iu.test(textOf(settings, key));
}

/** Returns where Prometheus can read the metrics; null if it cannot. */
export function metricsEndpointOf(settings: Settings): { host: string; port: number } | null {
  if (!textOf(settings, "metricsProvider.className").includes("Prometheus")) return null;
  const { texts } = settings;
  const port =
    texts.get("metricsProvider.httpsPort") ?? textOf(settings, "metricsProvider.httpPort");
  return { host: texts.get("metricsProvider.httpHost") ?? "0.0.0.0", port: Number(port) };
}

export function ownLineOf({ id, members }: Subject): ServerSpec | undefined {
  return id === null ? undefined : optional(members)?.servers.get(BigInt(id));
}

export interface ClientPort {
  /** Null for all interfaces. */
  readonly host: string | null;
  readonly port: number;
  readonly isPlain: boolean;
}

export function clientPortsOf(subject: Subject, settings: Settings): ClientPort[] {
  const read = (key: string, isPlain: boolean, stated?: ClientAddress): ClientPort[] => {
    const port = stated?.port ?? settings.texts.get(key);
    const host = stated?.host ?? settings.texts.get(`${key}Address`) ?? "::";
    if (port === undefined) return [];
    return [{ host: isWildcard(host) ? null : host, port: Number(port), isPlain }];
  };
  const isPlain = !isOn(settings, "ensemble.ssl.required");
  const line = ownLineOf(subject);
  return [
    ...read("clientPort", isPlain, line?.clientAddress),
    ...read("secureClientPort", false, line?.secureClientAddress),
  ];
}

/** Whether only this machine can connect as a client, as under `ensemble up`. */
export function isLoopbackOnly(subject: Subject): boolean {
  const settings = optional(subject.settings);
  const ports = settings === undefined ? [] : clientPortsOf(subject, settings);
  return ports.length > 0 && ports.every(({ host }) => host !== null && isLoopback(host));
}

/** Whether these servers can serve without the others. It respects groups and weights. */
export function isQuorum(members: QuorumConfig, ids: readonly number[]): boolean {
  const votes = votersOf(members).map((id) => ({ id, isUp: ids.includes(id) }));
  return failuresToStop(votes, members) > 0;
}

/** Returns "server 1" or "servers 1, 2". */
export function formatIds(ids: readonly number[]): string {
  return `${ids.length === 1 ? "server" : "servers"} ${ids.join(", ")}`;
}
