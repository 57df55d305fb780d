/**
 * Opens one session for a tool. If no server accepts it, the error has the state of each server.
 */
import { X509Certificate } from "node:crypto";
import { formatAddress } from "../base/index.ts";
import {
  ZkError,
  parseConnectString,
  EnsembleClient,
  fixedSession,
  connect,
} from "../client/index.ts";
import type { ClientOptions, ServerAddress, TlsOptions } from "../client/index.ts";
import { escapeLine } from "../system/index.ts";
import { RESPONSE_TIMEOUT_MS, type AskOptions } from "./member.ts";

const BYTES_MAX = 1024 ** 3;

/** Opens a session that is not renewed. @throws ZkError when it gets none. */
export async function connectOnce(servers: string, given: ClientOptions): Promise<EnsembleClient> {
  const options = {
    renewSession: false,
    followMembers: false,
    // The servers' own limit (`jute.maxbuffer`) decides.
    requestBytesMax: BYTES_MAX,
    replyBytesMax: BYTES_MAX,
    outstandingBytesMax: BYTES_MAX,
    ...given,
  };
  try {
    return await connect(servers, options);
  } catch (error) {
    throw await explainNoServer(error, servers, options);
  }
}

/** Whether a server opens a session in time, which takes a write of the ensemble. */
export async function canOpenSession(
  address: ServerAddress,
  { tls, timeoutMs = RESPONSE_TIMEOUT_MS }: AskOptions,
): Promise<boolean> {
  const options = { ...fixedSession, ...(tls && { tls }), firstConnectTimeoutMs: timeoutMs };
  try {
    await (await connect(formatAddress(address), options)).close();
    return true;
  } catch (error) {
    if (error instanceof ZkError) return false;
    throw error;
  }
}

/**
 * Returns `error` itself or, when no server accepted a session, an error with the state of each
 * server. It asks with `srvr`, which needs no session and is enabled by default.
 */
export async function explainNoServer(
  error: unknown,
  servers: string,
  { tls }: ClientOptions = {},
): Promise<unknown> {
  if (!(error instanceof ZkError) || error.code !== "connectionLoss") return error;
  const lines = parseConnectString(servers).servers.map(async (server) => {
    return `  ${formatAddress(server)} ${escapeLine(await stateOf(server, tls))}`;
  });
  const message = [error.message, ...(await Promise.all(lines))].join("\n");
  return new ZkError(error.code, message, { cause: error });
}

/** Returns the state of a server, as text that follows its name. */
async function stateOf(server: ServerAddress, tls?: TlsOptions): Promise<string> {
  // Loaded only after a failure: it brings TLS, and the schemas of all reports.
  const { askServer } = await import("./ask-word.ts");
  const answer = await askServer(server, { tls });
  if (answer.ok) {
    const { mode, causes } = answer.value;
    const others = causes.filter(({ code }) => code !== "looking-for-leader");
    const noQuorum = "is running but has no quorum: waiting for other servers";
    const isLooking = causes.length === 0 || others.length < causes.length;
    const notServing = isLooking ? noQuorum : "is running but not serving";
    const isBehind = causes.some(({ code }) => code === "behind");
    const state = mode === null || isBehind ? notServing : `is now serving as ${mode}`;
    return [state, ...others.map(({ message }) => message)].join(". ");
  }
  if (answer.code === "silent") return "accepts connections but does not respond: is it frozen?";
  if (answer.code !== "closed" && answer.code !== "badAnswer") {
    return `is unreachable: ${answer.message}`;
  }
  if (tls !== undefined) return `accepts TLS but does not respond: ${suspectOwnCertificate(tls)}`;
  const limit = "Or has this host reached maxClientCnxns?";
  return `accepts connections but does not respond: is it a TLS port, or another service? ${limit}`;
}

function suspectOwnCertificate({ cert }: TlsOptions): string {
  const end = typeof cert === "string" ? new X509Certificate(cert).validToDate : undefined;
  if (end === undefined || end.getTime() > Date.now()) return "does it trust this client?";
  return `this client's certificate expired at ${end.toISOString()}`;
}
