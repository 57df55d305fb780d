/**
 * The accepting side of the SASL mechanism GSSAPI (RFC 4752), for one login:
 *
 * 1. The initiator presents its ticket.
 * 2. If it wants a proof of the service's identity, it gets one and sends an empty message.
 *    ZooKeeper's Java client skips this step.
 * 3. The service offers the security layer "none", and the initiator chooses it.
 */
import { SaslError, type SaslAcceptor, type SaslStep } from "../sasl/mechanism.ts";
import * as der from "./der-writer.ts";
import { NO_LAYER, GssFlag, frame, readFlags, unframe, unwrap, wrap } from "./gss-tokens.ts";
import type { Context } from "./gss-tokens.ts";
import { KerberosError } from "./kerberos-error.ts";
import { Key, Usage } from "./key.ts";
import type { Principal } from "./principal.ts";
import { Message, VERSION, randomNumber, readKey, seal, writeKey } from "./records.ts";
import { verifyRequest, type Service, type VerifiedRequest } from "./verify-request.ts";

export interface AcceptorOptions extends Service {
  /** Returns the user that a verified principal stands for. @throws SaslError to refuse it. */
  readonly userOf: (client: Principal) => string;
}

/** Longest message that is accepted. Tickets of Active Directory reach 64 KiB. */
const MESSAGE_BYTES_MAX = 128 * 1024;

export class GssapiAcceptor implements SaslAcceptor {
  readonly #options: AcceptorOptions;
  /** Handles the message that is due; null after the end. */
  #next: ((message: Buffer) => SaslStep) | null = (message) => this.#onTicket(message);

  constructor(options: AcceptorOptions) {
    this.#options = options;
  }

  step(message: Buffer): SaslStep {
    const handle = this.#next;
    this.#next = null;
    if (handle === null) return { kind: "failed", reason: "the exchange is over" };
    if (message.length > MESSAGE_BYTES_MAX) {
      const reason = `expected at most ${MESSAGE_BYTES_MAX} bytes, found ${message.length}`;
      return { kind: "failed", reason };
    }
    try {
      return handle(message);
    } catch (error) {
      if (!(error instanceof SaslError)) throw error;
      return { kind: "failed", reason: error.message };
    }
  }

  #onTicket(token: Buffer): SaslStep {
    const request = verifyRequest(unframe("request", token), this.#options);
    const { authenticator } = request;
    const user = this.#options.userOf(request.client);
    const proposed = authenticator.optional(6);
    const key = proposed === null ? request.sessionKey : readKey(proposed);
    const initiator = authenticator.optional(7)?.integer() ?? 0;
    if ((readFlags(authenticator.field(3)) & GssFlag.mutual) === 0) {
      const sequences = { initiator, acceptor: initiator };
      return this.#offer({ key, isAcceptorKey: false, sequences }, user);
    }
    // With a new key, a recorded login cannot be completed, even at another server.
    const sequences = { initiator, acceptor: randomNumber() };
    const context = { key: Key.random(key.type), isAcceptorKey: true, sequences };
    this.#next = (message) => {
      if (message.length > 0) throw new KerberosError("expected an empty response to AP-REP");
      return this.#offer(context, user);
    };
    return { kind: "challenge", token: writeProof(request, context) };
  }

  #offer(context: Context, user: string): SaslStep {
    this.#next = (message) => {
      // A buffer size and an authorization id follow. Both are ignored: the ticket names the user.
      const choice = unwrap(context, "initiator", message);
      if (choice.length < 4 || choice[0] !== NO_LAYER) {
        throw new KerberosError("expected the client to choose no security layer (qop 'auth')");
      }
      return { kind: "accepted", token: null, user };
    };
    return { kind: "challenge", token: wrap(context, "acceptor", Buffer.of(NO_LAYER, 0, 0, 0)) };
  }
}

/** Repeats the authenticator's time, which only the owner of the service's key can read. */
function writeProof({ authenticator, sessionKey }: VerifiedRequest, context: Context): Buffer {
  const part = der.message(Message.serviceReplyPart, {
    0: authenticator.field(5).encoded,
    1: authenticator.field(4).encoded,
    2: writeKey(context.key),
    3: der.integer(context.sequences.acceptor),
  });
  const reply = der.message(Message.serviceReply, {
    0: VERSION,
    1: der.integer(Message.serviceReply),
    2: seal(sessionKey, Usage.serviceReply, part),
  });
  return frame("reply", reply);
}
