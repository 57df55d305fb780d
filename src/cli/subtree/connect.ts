/** Connects the commands for subtrees to an ensemble, with the identities that the user gives. */
import { SubtreeError } from "../../backup/index.ts";
import { connect, fixedSession } from "../../client/index.ts";
import type { EnsembleClient } from "../../client/index.ts";
import type { Environment } from "../access/access-options.ts";
import { readAccess, readIdentity } from "../access/read-access.ts";
import type { Access } from "../access/read-access.ts";
import { explainNoServer } from "../shell/explain-no-server.ts";

const BYTES_MAX = 1024 ** 3;

export interface ConnectFlags {
  readonly server: string;
  readonly timeout: string;
  readonly sessionTimeout: string;
  readonly auth?: readonly string[];
}

/** @throws SubtreeError or AccessError for a wrong option; ZkError when it gets no session. */
export async function connectByFlags(
  flags: ConnectFlags,
  env: Environment,
): Promise<EnsembleClient> {
  const options = {
    ...fixedSession,
    firstConnectTimeoutMs: readMs("--timeout", flags.timeout),
    sessionTimeoutMs: readMs("--session-timeout", flags.sessionTimeout),
    ...accessOf(flags, env),
    // The servers' own limit (`jute.maxbuffer`) decides.
    requestBytesMax: BYTES_MAX,
    replyBytesMax: BYTES_MAX,
    outstandingBytesMax: BYTES_MAX,
  };
  try {
    return await connect(flags.server, options);
  } catch (error) {
    throw await explainNoServer(error, flags.server, options);
  }
}

export function readMs(option: string, text: string): number {
  if (/^[1-9]\d{0,8}$/u.test(text)) return Number(text);
  throw new SubtreeError("usage", `${option} is '${text}': expected milliseconds`);
}

/** Returns the access that the shared options and `--auth` give. */
export function accessOf(flags: ConnectFlags, env: Environment): Access {
  const given = (flags.auth ?? []).map((text) => readIdentity("--auth", text));
  const access = readAccess(flags, env);
  return { ...access, auth: [...given, ...access.auth] };
}
