/**
 * Sends a four-letter word to a client port, on a connection of its own. The time and the size of
 * the answer are limited, because anything may listen at an address. Nothing here throws.
 */
import { connect, isIP, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { isLoopback } from "../base/index.ts";
import type { ServerAddress } from "../client/index.ts";
import { RESPONSE_TIMEOUT_MS, failure, failureOfError, failureOfTimeout } from "./member.ts";
import type { Answer, AskOptions, Failure } from "./member.ts";
import { parseSrvr, type ServerReport } from "./parse-words.ts";

/** Enough for `cons` with 60,000 connections. */
const ANSWER_BYTES_MAX = 17 * 1024 * 1024;

/** Returns the answer to `word`. A refusal is a failure: `notAllowed` or `notServing`. */
export async function askWord(
  address: ServerAddress,
  word: string,
  options: AskOptions = {},
): Promise<Answer<string>> {
  const answer = await exchange(address, word, options);
  const name = word.slice(0, 4);
  if (!answer.ok) return answer;
  if (answer.value.startsWith(`${name} is not executed because it is not in the whitelist`)) {
    return failure("notAllowed", `'${name}' is not in 4lw.commands.whitelist`);
  }
  if (answer.value.startsWith("This ZooKeeper instance is not currently serving")) {
    return failure("notServing", "the server is not serving");
  }
  return answer;
}

/**
 * Returns the state of a server, also of one that does not serve. Every server allows `srvr`.
 * Ensemble adds details for `srvr more`, and ZooKeeper ignores the further words.
 */
export async function askServer(
  address: ServerAddress,
  options: AskOptions = {},
): Promise<Answer<ServerReport>> {
  let isLocal = false;
  const answer = await exchange(
    address,
    "srvr more tenants",
    options,
    ({ localAddress, remoteAddress = "" }) => {
      isLocal = localAddress === remoteAddress || isLoopback(remoteAddress);
    },
  );
  if (!answer.ok) return answer;
  const value = parseSrvr(answer.value, isLocal);
  return value === null ? failure("badAnswer", "not a ZooKeeper response") : { ok: true, value };
}

function exchange(
  { host, port }: ServerAddress,
  question: string,
  { tls, timeoutMs = RESPONSE_TIMEOUT_MS }: AskOptions,
  connected?: (socket: Socket) => void,
): Promise<Answer<string>> {
  return new Promise((resolve) => {
    const name = isIP(host) === 0 ? { servername: host } : {};
    const socket =
      tls === undefined ? connect({ host, port }) : connectTls({ ...name, ...tls, host, port });
    const chunks: Buffer[] = [];
    let isConnected = false;
    const finish = (failed?: Failure): void => {
      clearTimeout(timer);
      socket.destroy();
      resolve(failed ?? { ok: true, value: Buffer.concat(chunks).toString() });
    };
    const timer = setTimeout(() => finish(failureOfTimeout(isConnected, timeoutMs)), timeoutMs);
    socket.on("connect", () => {
      isConnected = true;
      connected?.(socket);
      socket.write(question);
    });
    socket.on("data", (chunk: Buffer) => {
      chunks.push(chunk);
      if (socket.bytesRead > ANSWER_BYTES_MAX) finish(failure("badAnswer", "response too large"));
    });
    // ZooKeeper may reset the connection after its answer.
    socket.on("error", (error: Error) => {
      finish(chunks.length > 0 ? undefined : failureOfError(error, isConnected));
    });
    socket.on("close", () => {
      finish(chunks.length > 0 ? undefined : failure("closed", "closed without a response"));
    });
  });
}
