/** Connects a command to an ensemble, with the servers and identities that the user gives. */
import { connectOnce } from "../../../admin/index.ts";
import type { ClientOptions, EnsembleClient, TlsOptions, Access } from "../../../client/index.ts";
import type { Environment } from "../../../system/index.ts";
import { readMs } from "../option-values.ts";
import { readAccess } from "./read-access.ts";
import type { ServerFlags } from "./server-options.ts";

export interface ConnectFlags extends ServerFlags {
  /** TLS options that a command has completed itself. They replace those of the flags. */
  readonly tlsOptions?: TlsOptions | undefined;
}

/**
 * Opens one session, which is not renewed.
 * @throws EnsembleError for a wrong option; ZkError when it gets no session.
 */
export async function connectByFlags(
  flags: ConnectFlags,
  env: Environment,
  more: ClientOptions = {},
): Promise<EnsembleClient> {
  return connectOnce(flags.server, {
    firstConnectTimeoutMs: readMs("--timeout", flags.timeout),
    sessionTimeoutMs: readMs("--session-timeout", flags.sessionTimeout),
    ...accessOf(flags, env),
    ...more,
  });
}

/** Returns the access that the options give. */
export function accessOf(flags: ConnectFlags, env: Environment): Access {
  const access = readAccess(flags, env);
  const { tlsOptions: tls } = flags;
  return { ...access, ...(tls !== undefined && { tls }) };
}
