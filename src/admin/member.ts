/** The servers that a command queries, and how a request can fail. */
import { plainSocketError, type ServerAddress, type TlsOptions } from "../client/index.ts";
import type { EnsembleMatch, QuorumConfig } from "../wire/index.ts";
import type { ServerReport } from "./parse-words.ts";

/** One server of an ensemble, and how to reach it. */
export interface Member {
  /** The name for people: `host:port`, or the name of a pod. */
  readonly name: string;
  /** Null if unknown, and for a standalone server. */
  readonly id: number | null;
  /** The client port to dial; null if unknown. */
  readonly address: ServerAddress | null;
  /** The admin port to dial. Default: the port that the server reports, on the same host. */
  readonly admin?: AdminAddress;
  /** Replaces the TLS options of the command for this server. */
  readonly tls?: TlsOptions;
  /** Whether the configuration has no client port, so that another server's port is assumed. */
  readonly isPortAssumed?: boolean;
  /** Whether the address could belong to several members; `id` then only counts for quorum. */
  readonly isIdGuessed?: boolean;
  /** Whether it is known not to run, as a member without a running pod. */
  readonly isStopped?: boolean;
  /** Whether the server has another ensemble's configuration. */
  readonly isForeign?: boolean;
  /** Set if the address was discovered. Use such an address only after `askMember` succeeds. */
  readonly confirm?: (report: ServerReport) => Promise<EnsembleMatch>;
}

export interface AdminAddress extends ServerAddress {
  /** The server that reported the port. Absent if the caller gave it. */
  readonly reportedBy?: ServerReport;
  /** @default /commands */
  readonly commandUrl?: string;
  /** Absent for plain HTTP. */
  readonly tls?: TlsOptions | undefined;
}

/** The servers to ask, and their configuration. */
export interface Members {
  readonly members: readonly Member[];
  /** Null for a standalone server, and if no server has reported it. */
  readonly config: QuorumConfig | null;
}

export interface AskOptions {
  readonly tls?: TlsOptions | undefined;
  /** Timeout for one request, including the whole response. @default 2000 */
  readonly timeoutMs?: number | undefined;
  /** For admin commands that need a login, and for reports that hide something without one. */
  readonly login?: AdminLogin | undefined;
}

/** Sends one request. A login may add TLS to the address. */
export type AskAdmin<Value> = (at: AdminAddress, authorization?: string) => Promise<Answer<Value>>;

/** Both methods call `ask` with one `Authorization` header after the other. */
export interface AdminLogin {
  /** Stops at the first login that is accepted. A failure lists why each was rejected. */
  try<Value>(admin: AdminAddress, ask: AskAdmin<Value>): Promise<Answer<Value>>;
  /** Returns the answer that hides least. It begins without a header. */
  reveal(admin: AdminAddress, ask: AskAdmin<AdminBody>): Promise<Answer<AdminBody>>;
}

export type AdminBody = Readonly<Record<string, unknown>>;

export const RESPONSE_TIMEOUT_MS = 2000;

/** The ensemble that a command looks at, once or repeatedly. */
export interface TargetEnsemble {
  /** Returns the members for the next poll. */
  readonly find: () => Promise<Members>;
  readonly options: AskOptions;
  /** The command line that checks this ensemble's set-up, for advice. */
  readonly doctor: string;
}

/** Returns the options for questions to one member. */
export function memberOptions(member: Member, options: AskOptions): AskOptions {
  return { ...options, tls: member.tls ?? options.tls };
}

export type FailureCode =
  | "connectionRefused"
  | "unknownHost"
  /** No connection came about: a dead host, a firewall, or a missing route. */
  | "unreachable"
  /** The connection is open, but nothing comes: the process is frozen or overloaded. */
  | "silent"
  /** The server closed the connection without an answer. */
  | "closed"
  | "tlsFailed"
  | "badAnswer"
  | "unconfirmed"
  /** The word is not in the whitelist, or the admin server refuses the caller. */
  | "notAllowed"
  | "notServing";

/** A failed request. */
export interface Failure {
  readonly ok: false;
  readonly code: FailureCode;
  readonly message: string;
  /** The HTTP status of an admin command that has failed. */
  readonly status?: number;
  /** The code that such a command gives in its field `reason`. */
  readonly reason?: string;
  /** The response of an unconfirmed server that may be a member. Use it only for diagnosis. */
  readonly unprovenReport?: ServerReport;
}

export type Answer<Value> = { readonly ok: true; readonly value: Value } | Failure;

export function failure(code: FailureCode, message: string): Failure {
  return { ok: false, code, message };
}

/** Returns the failure for a time limit that has passed. */
export function failureOfTimeout(isConnected: boolean, timeoutMs: number): Failure {
  return isConnected
    ? failure("silent", `no response within ${timeoutMs} ms`)
    : failure("unreachable", `no connection within ${timeoutMs} ms`);
}

/** Returns the failure for an error of a socket. */
export function failureOfError(error: NodeJS.ErrnoException, isConnected: boolean): Failure {
  const { code = "" } = error;
  // The error of a name with several addresses has a code, but no message.
  const message = plainSocketError(error).message || `connect ${code}`;
  if (code === "ECONNREFUSED") return failure("connectionRefused", message);
  if (code === "ENOTFOUND" || code === "EAI_AGAIN") return failure("unknownHost", message);
  // An immediate reset can arrive before the 'connect' event.
  if (code === "ECONNRESET" || code === "EPIPE") return failure("closed", message);
  if (!isConnected) return failure("unreachable", message);
  return failure(code.startsWith("HPE_") ? "badAnswer" : "tlsFailed", message);
}
