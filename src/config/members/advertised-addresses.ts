/** The settings for clients that cannot reach the members' own addresses, such as behind NAT. */
import { formatHost, isWildcard, parsePort } from "../../base/index.ts";
import { parseNumber, type ClientAddress, type ServerSpec } from "../../wire/index.ts";
import type { ConfigWarning } from "../config-warning.ts";
import type { ConfigValues } from "../syntax/config-values.ts";
import { ADVERTISED_KEY, EXTERNAL_PORT_KEY } from "../keys/index.ts";
import type { Property } from "../syntax/properties.ts";
import type { Membership } from "./membership.ts";

/** The members' addresses for clients of the external port, as `HOST:PORT` with placeholders. */
export interface AdvertisedAddresses {
  /** For all members that are not in `byId`. */
  readonly pattern: string | null;
  readonly byId: ReadonlyMap<bigint, string>;
}

const ADDRESS = /^(?:\[(?<v6>[\da-f:.]+)\]|(?<name>[\w.-]+)):(?<port>\d+)$/iu;
const EXPECTED = "HOST:PORT up to port 65535, in which only {id} and {name} are replaced";

/** Returns the address at which external clients reach a member; undefined if it has none. */
export function advertisedAddressOf(
  { pattern, byId }: AdvertisedAddresses,
  { sid, addresses }: ServerSpec,
): ClientAddress | undefined {
  const [name = ""] = addresses[0]?.host.split(".") ?? [];
  return expand(byId.get(sid) ?? pattern ?? "", sid, name);
}

function expand(pattern: string, sid: bigint, name: string): ClientAddress | undefined {
  const text = pattern.replaceAll("{id}", String(sid)).replaceAll("{name}", name);
  const parts = ADDRESS.exec(text)?.groups ?? {};
  const host = parts["v6"] ?? parts["name"];
  const port = parsePort(parts["port"] ?? "");
  return host === undefined || port === null || isWildcard(host) ? undefined : { host, port };
}

/** @throws ConfigError */
export function readAdvertisedAddresses(values: ConfigValues): AdvertisedAddresses {
  const check = (key: Property | typeof ADVERTISED_KEY, text: string, sid: bigint): string => {
    if (expand(text, sid, "name") === undefined) throw values.error(key, EXPECTED);
    if (values.has(EXTERNAL_PORT_KEY)) return text;
    throw values.error(key, `${EXTERNAL_PORT_KEY} to be set as well`);
  };
  const own = values.family(`${ADVERTISED_KEY}.*`).map((entry) => {
    const sid = parseNumber(entry.key.split(`${ADVERTISED_KEY}.`)[1] ?? "");
    if (sid === undefined) throw values.error(entry, "a server id at the end of the key");
    return [sid, check(entry, entry.value, sid)] as const;
  });
  const pattern = values.text(ADVERTISED_KEY);
  return { pattern: pattern && check(ADVERTISED_KEY, pattern, 1n), byId: new Map(own) };
}

/** @throws ConfigError */
export function readExternalPort(
  values: ConfigValues,
  { clientPort, servers, myId }: Membership,
  advertised: AdvertisedAddresses,
  warnings: ConfigWarning[],
): number | null {
  const port = values.integer(EXTERNAL_PORT_KEY);
  if (port === null) return null;
  const own = servers.get(myId ?? -1n)?.addresses ?? [];
  const taken = own.flatMap(({ quorumPort, electionPort }) => [quorumPort, electionPort]);
  if (values.boolean("admin.enableServer")) taken.push(values.integer("admin.serverPort"));
  if (taken.includes(port))
    throw values.error(EXTERNAL_PORT_KEY, "another port than the quorum, election and admin ports");
  const all = [...servers.values()].flatMap((one) => advertisedAddressOf(advertised, one) ?? []);
  const texts = all.map(({ host, port: number }) => `${formatHost(host)}:${number}`);
  const shared = texts.find((text, at) => texts.indexOf(text) !== at);
  if (shared !== undefined)
    warnings.push(values.warning("no_clients", ADVERTISED_KEY, `gives several members ${shared}`));
  const others = [clientPort, values.integer("secureClientPort")];
  if (!others.includes(port) && others.some((other) => other !== null)) return port;
  throw values.error(EXTERNAL_PORT_KEY, "a further port besides clientPort or secureClientPort");
}
