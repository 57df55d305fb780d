/**
 * Reads the committed membership of an ensemble through a quorum. Changes it only if it is still
 * the membership that the change was decided on. Each call opens its own session, because calls are
 * rare and share no state.
 */
import { connect, fixedSession } from "../../client/index.ts";
import type {
  EnsembleClient,
  EnsembleConfig,
  MembershipChange,
  TlsOptions,
} from "../../client/index.ts";
import { parseQuorumConfig, type ServerRole } from "../../wire/index.ts";
import type { Membership } from "../plan/ensemble-observed.ts";

/** How the operator connects to an ensemble as a client. */
export interface EnsembleAccess {
  /** Members to connect to, `host:port` with commas between them. */
  readonly servers: string;
  /** The operator's credentials: `user:password` for each identity. */
  readonly credentials: readonly string[];
  readonly tls?: TlsOptions | undefined;
  /** Timeout for the connection. */
  readonly timeoutMs: number;
  /** Aborts the connection attempt and all requests. */
  readonly signal: AbortSignal;
}

/** Short, so that a session that a crashed operator leaves behind expires soon. */
const SESSION_TIMEOUT_MS = 10_000;

/**
 * Returns the membership that a leader reports after a quorum has confirmed that it leads.
 *
 * @throws ZkError, or the signal's reason.
 */
export async function readMembership(access: EnsembleAccess): Promise<Membership> {
  const { signal } = access;
  return useClient(access, async (client) => {
    await client.sync("/", { signal });
    return toMembership(await client.getConfig({ signal }));
  });
}

/**
 * Changes the membership, and resolves with the new one.
 *
 * @param fromVersion - version of the configuration that the change is for.
 * @throws ZkError `badVersion` when the membership has changed since then, `newConfigNoQuorum` when
 *     too few voters of the new one would be in sync, `reconfigInProgress`; or the signal's reason.
 */
export async function changeMembership(
  access: EnsembleAccess,
  change: MembershipChange,
  fromVersion: bigint,
): Promise<Membership> {
  const { signal } = access;
  return useClient(access, async (client) => {
    return toMembership(await client.reconfigure(change, { fromVersion, signal }));
  });
}

async function useClient<T>(
  access: EnsembleAccess,
  work: (client: EnsembleClient) => Promise<T>,
): Promise<T> {
  const client = await reach(access);
  try {
    return await work(client);
  } finally {
    await client.close();
  }
}

async function reach(access: EnsembleAccess): Promise<EnsembleClient> {
  const { servers, credentials, tls, timeoutMs, signal } = access;
  return connect(servers, {
    ...fixedSession,
    ...(tls === undefined ? {} : { tls }),
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
    firstConnectTimeoutMs: timeoutMs,
    connectTimeoutMs: timeoutMs,
    auth: credentials.map((auth) => ({ scheme: "digest", auth })),
    signal,
  });
}

/** Reads a configuration: who votes, who observes, and where members listen for clients. */
export function toMembership({
  text,
  version,
}: Pick<EnsembleConfig, "text" | "version">): Membership {
  const servers = [...parseQuorumConfig(text).servers.values()];
  const idsOf = (role: ServerRole): number[] =>
    servers.filter((server) => server.role === role).map(({ sid }) => Number(sid));
  const clientPorts = new Map(
    servers.flatMap(({ sid, clientAddress }) =>
      clientAddress === undefined ? [] : [[Number(sid), clientAddress.port] as const],
    ),
  );
  return { version, voters: idsOf("participant"), observers: idsOf("observer"), clientPorts };
}
