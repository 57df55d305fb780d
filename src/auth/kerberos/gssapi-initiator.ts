/**
 * The initiating side of the SASL mechanism GSSAPI (RFC 4752), for one login. It always demands
 * that the service proves its identity. `gssapi-acceptor.ts` lists the steps.
 */
import type { SaslInitiator } from "../sasl/mechanism.ts";
import { NO_LAYER, GssFlag, frame, unframe, unwrap, wrap, writeFlags } from "./gss-tokens.ts";
import type { Context } from "./gss-tokens.ts";
import { KerberosError } from "./kerberos-error.ts";
import { Key, Usage } from "./key.ts";
import { formatPrincipal } from "./principal.ts";
import {
  Message,
  randomMicroseconds,
  randomNumber,
  readKey,
  unseal,
  writeServiceRequest,
} from "./records.ts";
import type { Authenticator, Ticket } from "./records.ts";

export class GssapiInitiator implements SaslInitiator {
  readonly #ticket: Ticket;
  readonly #authenticator: Required<Authenticator>;
  #context: Context | null = null;
  #isComplete = false;

  /** @param nowMs - milliseconds since 1970 UTC. */
  constructor(ticket: Ticket, nowMs: number) {
    this.#ticket = ticket;
    this.#authenticator = {
      usage: Usage.authenticator,
      checksum: writeFlags(GssFlag.mutual | GssFlag.sequence | GssFlag.integrity),
      nowMs: Math.floor(nowMs / 1000) * 1000,
      microseconds: randomMicroseconds(),
      mutual: { key: Key.random(ticket.sessionKey.type), sequence: randomNumber() },
    };
  }

  get isComplete(): boolean {
    return this.#isComplete;
  }

  start(): Buffer {
    return frame("request", writeServiceRequest(this.#ticket, this.#authenticator));
  }

  step(challenge: Buffer): Buffer {
    if (this.#context === null) {
      this.#context = this.#checkProof(challenge);
      return Buffer.alloc(0);
    }
    const offer = unwrap(this.#context, "acceptor", challenge);
    if (offer.length !== 4 || (offer[0]! & NO_LAYER) === 0) {
      throw new KerberosError("expected the server to offer a login without a security layer");
    }
    this.#isComplete = true;
    return wrap(this.#context, "initiator", Buffer.of(NO_LAYER, 0, 0, 0));
  }

  #checkProof(token: Buffer): Context {
    const { sessionKey, service } = this.#ticket;
    const { nowMs, microseconds, mutual } = this.#authenticator;
    const failure = `the server did not prove that it is ${formatPrincipal(service)}`;
    const sealed = unframe("reply", token).message(Message.serviceReply).field(2);
    const opened = unseal(sealed, [sessionKey], Usage.serviceReply, failure);
    const part = opened.message(Message.serviceReplyPart);
    if (part.field(0).time() !== nowMs || part.field(1).integer() !== microseconds) {
      throw new KerberosError(failure);
    }
    const key = part.optional(2);
    return {
      key: key === null ? mutual.key : readKey(key),
      isAcceptorKey: key !== null,
      sequences: { initiator: mutual.sequence, acceptor: part.optional(3)?.integer() ?? 0 },
    };
  }
}
