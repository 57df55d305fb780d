/**
 * Explains why no server accepted a session. It sends `srvr` to each server of the connection
 * string, because servers answer this command without a session, and it is enabled by default.
 */
import { connect } from "node:net";
import { connect as connectTls } from "node:tls";
import { ZkError, formatServer, parseConnectString, plainSocketError } from "../../client/index.ts";
import type { ClientOptions, ServerAddress, TlsOptions } from "../../client/index.ts";

const ANSWER_MS_MAX = 2000;

/**
 * Returns `error` itself or, when no server accepted a session, an error with the state of each
 * server.
 */
export async function explainNoServer(
  error: unknown,
  servers: string,
  { tls }: ClientOptions = {},
): Promise<unknown> {
  if (!(error instanceof ZkError) || error.code !== "connectionLoss") return error;
  const lines = parseConnectString(servers).servers.map(async (server) => {
    return `  ${formatServer(server)} ${await stateOf(server, tls)}`;
  });
  const message = [error.message, ...(await Promise.all(lines))].join("\n");
  return new ZkError(error.code, message, { cause: error });
}

/** Returns the state of a server, as text that follows its name. */
async function stateOf(server: ServerAddress, tls?: TlsOptions): Promise<string> {
  const answer = await askServer(server, tls);
  if (answer instanceof Error) return `cannot be reached: ${answer.message}`;
  if (/not currently serving/u.test(answer)) {
    return "runs but has no quorum: it waits for other servers";
  }
  const mode = /^Mode: (.*)$/mu.exec(answer)?.[1];
  if (mode !== undefined) return `serves now, as ${mode}`;
  if (tls !== undefined) return "accepts TLS but does not answer: does it trust this client?";
  return "accepts connections but does not answer: is it a TLS port, or another service?";
}

function askServer({ host, port }: ServerAddress, tls?: TlsOptions): Promise<string | Error> {
  return new Promise((resolve) => {
    const socket = tls === undefined ? connect({ host, port }) : connectTls({ ...tls, host, port });
    let answer = "";
    let failure: Error | undefined;
    socket.setEncoding("utf8");
    socket.setTimeout(ANSWER_MS_MAX, () => socket.destroy(new Error("no answer")));
    socket.on("connect", () => socket.write("srvr"));
    socket.on("data", (text: string) => {
      answer += text;
    });
    socket.on("error", (error: Error) => {
      failure = plainSocketError(error);
    });
    socket.on("close", () => {
      resolve(answer === "" ? (failure ?? "") : answer);
    });
  });
}
