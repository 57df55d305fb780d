/**
 * A session whose connection can outlive it as a feed for an archiver (decision 0025). It
 * has the TLS and the logins of any client.
 */
import type { Socket } from "node:net";
import { assertDefined } from "../../base/index.ts";
import { systemTimers } from "../../system/index.ts";
import {
  FEED_OP,
  OpCode,
  parseEvidence,
  readFeedOffer,
  writeReadRequest,
} from "../../wire/index.ts";
import type { Evidence, FeedOffer } from "../../wire/index.ts";
import { Caller } from "../caller.ts";
import { fixedSession, type ClientOptions } from "../client-options.ts";
import { CONFIG_PATH, readEnsembleConfig } from "../reconfiguration.ts";
import type { ServerAddress } from "../servers/connect-string.ts";
import { probe } from "../servers/probe.ts";
import { nodeTransport, openSocket, tlsTransport, type TlsOptions } from "./transport-node.ts";
import type { TransportConnection, TransportHandlers } from "./transport.ts";

/**
 * The server type. Request a feed only from one that `feeds`: the others would log a warning and
 * leak the session.
 */
export type ServerKind = "feeds" | "zookeeper" | "unknown";

/** Asks by `srvr more`, which needs no session and no whitelist. */
export async function askKind(
  server: ServerAddress,
  tls: TlsOptions | undefined,
): Promise<ServerKind> {
  return kindOf(await askDetails(server, tls));
}

function askDetails(server: ServerAddress, tls: TlsOptions | undefined): Promise<string | null> {
  const transport = tls === undefined ? nodeTransport : tlsTransport(tls);
  return new Promise((done) =>
    probe({ transport, timers: systemTimers }, server, "srvr more", done),
  );
}

function kindOf(answer: string | null): ServerKind {
  if (answer === null) return "unknown";
  return /^Feeds: /mu.test(answer) ? "feeds" : "zookeeper";
}

export class FeedSession {
  readonly #caller: Caller;
  #newest: { readonly server: ServerAddress; readonly socket: Socket } | undefined;
  #keepsSocket = false;

  private constructor(servers: string, options: ClientOptions) {
    const connect = (server: ServerAddress, handlers: TransportHandlers): TransportConnection => {
      const { socket, connection } = openSocket(server, options.tls, handlers);
      this.#newest = { server, socket };
      const close = (): void => {
        if (this.#keepsSocket) socket.removeAllListeners("data").pause();
        else connection.close();
      };
      return { send: (bytes) => connection.send(bytes), close };
    };
    this.#caller = new Caller(servers, { ...options, ...fixedSession, transport: { connect } });
  }

  /** @throws ZkError as `connect` does. */
  static async open(servers: string, options: ClientOptions): Promise<FeedSession> {
    const session = new FeedSession(servers, options);
    await session.#caller.whenConnected({});
    return session;
  }

  get server(): ServerAddress {
    return assertDefined(this.#newest, "a session has had a connection").server;
  }

  /** Asks the session's server for its type and its ensemble. */
  async identify(tls: TlsOptions | undefined): Promise<Evidence & { readonly kind: ServerKind }> {
    const answer = await askDetails(this.server, tls);
    return { ...parseEvidence(answer ?? ""), kind: kindOf(answer) };
  }

  /** @throws ZkError */
  async configText(): Promise<string> {
    const parts = { op: OpCode.getData, action: "get the configuration", read: readEnsembleConfig };
    const { text } = await this.#caller.call(parts, {}, (writer) => {
      writeReadRequest(writer, { path: CONFIG_PATH, watch: false });
    });
    return text;
  }

  /** @throws ZkError */
  askForFeed(): Promise<FeedOffer> {
    const parts = { op: FEED_OP, action: "ask for a feed", read: readFeedOffer };
    return this.#caller.call(parts, {}, () => undefined);
  }

  /** After `askForFeed`: ends the session, and returns its socket, paused or closed. */
  async intoFeed(): Promise<Socket> {
    this.#keepsSocket = true;
    await this.close();
    return assertDefined(this.#newest, "a session has had a connection").socket;
  }

  /** Ends the session, if it has not ended. */
  close(): Promise<void> {
    return this.#caller.close();
  }
}
