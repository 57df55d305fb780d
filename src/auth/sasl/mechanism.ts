/**
 * The two sides of one SASL login (RFC 4422), for any mechanism. Both are synchronous and only turn
 * messages into messages. The caller carries the messages, in the frames of its own protocol.
 */

/** The outcome of one message for the side that accepts. */
export type SaslStep =
  | { readonly kind: "challenge"; readonly token: Buffer }
  | { readonly kind: "accepted"; readonly token: Buffer | null; readonly user: string }
  | { readonly kind: "failed"; readonly reason: string };

/** The side that checks a login. */
export interface SaslAcceptor {
  /** The user whose password was checked, if the mechanism has any. */
  readonly user?: string | undefined;
  /** The password that was accepted, if the mechanism has any. */
  readonly password?: string | undefined;
  /** Handles the next message. Every message after the end of the login fails. */
  step(message: Buffer): SaslStep;
}

/** The side that logs in. */
export interface SaslInitiator {
  /** Whether the other side has proved its identity, and owes no more challenges. */
  readonly isComplete: boolean;
  /** Returns the first message, which may be empty. */
  start(): Buffer;
  /**
   * Returns the answer to a challenge, or null when it needs none.
   *
   * @throws SaslError when the challenge is malformed, or its proof is wrong.
   */
  step(challenge: Buffer): Buffer | null;
}

/** A login cannot succeed. The message is a reason, worded to follow a colon. */
export class SaslError extends Error {
  override readonly name: string = "SaslError";
  readonly code = "SASL_FAILED";
  /** Whether the same credentials may work later, for example when a KDC is back. */
  readonly isTemporary: boolean;

  constructor(reason: string, options: ErrorOptions & { readonly isTemporary?: boolean } = {}) {
    super(reason, options);
    this.isTemporary = options.isTemporary ?? false;
  }
}
