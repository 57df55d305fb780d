/** Finds the KDCs of a realm: in `krb5.conf`, or else in the DNS (RFC 4120 §7.2.3.2). */
import type { SrvRecord } from "node:dns";
import { Resolver } from "node:dns/promises";
import { errnoOf, messageOf } from "../../base/index.ts";
import { KerberosError } from "./kerberos-error.ts";
import type { Krb5Conf } from "./krb5-conf.ts";

export interface KdcSearch {
  /** Name servers to ask in place of the machine's. */
  readonly nameServers?: readonly string[] | undefined;
  readonly signal: AbortSignal;
}

const RESOLVER_OPTIONS = { timeout: 2000, tries: 2 };
/** The codes that prove that a name has no such records. Other errors are inconclusive. */
const NO_RECORDS = ["ENOTFOUND", "ENODATA", "EBADNAME"];

/**
 * Returns one or more of `host[:port]`, in the order of preference.
 *
 * @throws KerberosError, a temporary one when the DNS does not answer.
 */
export async function findKdcs(
  conf: Krb5Conf,
  realm: string,
  search: KdcSearch,
): Promise<readonly string[]> {
  const listed = conf.kdcsOf(realm);
  if (listed.length > 0) return listed;
  const found = conf.findsKdcsInDns ? await queryDns(realm, search) : [];
  if (found.length > 0) return found;
  const dns = conf.findsKdcsInDns ? `, or the SRV record _kerberos._tcp.${realm}` : "";
  const expected = `expected one in the options, or under [realms] in '${conf.name}'${dns}`;
  throw new KerberosError(`no KDC is known for the realm ${realm}: ${expected}`);
}

async function queryDns(realm: string, { nameServers, signal }: KdcSearch): Promise<string[]> {
  const resolver = new Resolver(RESOLVER_OPTIONS);
  const cancel = (): void => resolver.cancel();
  const lookUp = (protocol: string): Promise<SrvRecord[]> =>
    resolver.resolveSrv(`_kerberos._${protocol}.${realm}`).catch((error: unknown) => {
      if (NO_RECORDS.includes(errnoOf(error) ?? "")) return [];
      throw error;
    });
  signal.addEventListener("abort", cancel);
  try {
    signal.throwIfAborted();
    if (nameServers !== undefined) resolver.setServers(nameServers);
    const records = await lookUp("tcp");
    // Some sites announce only UDP, although each KDC must serve TCP too.
    return inOrder(records.length > 0 ? records : await lookUp("udp"));
  } catch (cause) {
    const reason = `DNS lookup failed for the KDCs of ${realm} (${messageOf(cause)})`;
    throw new KerberosError(reason, { cause, isTemporary: !(cause instanceof TypeError) });
  } finally {
    signal.removeEventListener("abort", cancel);
  }
}

/** Sorts by priority, and within it at random by weight (RFC 2782). An empty name means none. */
function inOrder(records: readonly SrvRecord[]): string[] {
  return records
    .filter(({ name, port }) => /^[\w-]/u.test(name) && port > 0)
    .map((record) => ({ ...record, lot: -Math.log(1 - Math.random()) / (record.weight + 0.01) }))
    .sort((one, other) => one.priority - other.priority || one.lot - other.lot)
    .map(({ name, port }) => `${name}:${port}`);
}
