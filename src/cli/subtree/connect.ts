/** Connects the commands for subtrees to an ensemble, with the identities that the user gives. */
import { readFileSync } from "node:fs";
import { SubtreeError } from "../../backup/index.ts";
import { connect, fixedSession } from "../../client/index.ts";
import type { Credentials, EnsembleClient } from "../../client/index.ts";
import { FileError } from "../../files/index.ts";
import { explainNoServer } from "../shell/explain-no-server.ts";

const BYTES_MAX = 1024 ** 3;

export interface ConnectFlags {
  readonly server: string;
  readonly timeout: string;
  readonly sessionTimeout: string;
  readonly auth?: readonly string[];
  readonly authFile?: string;
}

/** @throws SubtreeError `usage` for a wrong option; ZkError when no server accepts the client. */
export async function connectByFlags(flags: ConnectFlags): Promise<EnsembleClient> {
  const options = {
    ...fixedSession,
    firstConnectTimeoutMs: readMs("--timeout", flags.timeout),
    sessionTimeoutMs: readMs("--session-timeout", flags.sessionTimeout),
    auth: readCredentials(flags),
    // The servers' own limit (`jute.maxbuffer`) decides.
    requestBytesMax: BYTES_MAX,
    replyBytesMax: BYTES_MAX,
    outstandingBytesMax: BYTES_MAX,
  };
  try {
    return await connect(flags.server, options);
  } catch (error) {
    throw await explainNoServer(error, flags.server);
  }
}

function readMs(option: string, text: string): number {
  if (/^[1-9]\d{0,8}$/u.test(text)) return Number(text);
  throw new SubtreeError("usage", `${option} is '${text}': expected milliseconds`);
}

function readCredentials({ auth = [], authFile }: ConnectFlags): Credentials[] {
  const given = auth.map((text) => readIdentity("--auth", text));
  if (authFile === undefined) return given;
  let text: string;
  try {
    text = readFileSync(authFile, "utf8");
  } catch (error) {
    throw FileError.from(error, "read", authFile);
  }
  const lines = text.split(/\r?\n/u).filter((line) => line !== "");
  return [...given, ...lines.map((line) => readIdentity(`A line of '${authFile}'`, line))];
}

/** The message leaves out the text, which may be a password. */
function readIdentity(place: string, text: string): Credentials {
  const [, scheme, auth] = /^(\w+):(.+)$/su.exec(text) ?? [];
  if (scheme !== undefined && auth !== undefined) return { scheme, auth };
  const expected = "expected scheme:credentials, such as digest:user:password";
  throw new SubtreeError("usage", `${place} is no identity: ${expected}`);
}
