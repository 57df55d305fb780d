/** The order of the packets in a login between servers. The side that has dialled begins. */
import { SaslError, type SaslAcceptor } from "../../auth/index.ts";
import type { PeerMechanism } from "../auth/index.ts";
import { LoginStatus, type LoginChannel } from "./login-channel.ts";

/** DIGEST-MD5 needs two rounds, and Kerberos up to three. */
const ROUNDS_MAX = 5;
const TOO_MANY_ROUNDS = `expected the login to end within ${ROUNDS_MAX} rounds`;

/** Logs in to `host`, which must prove its identity too. @throws SaslError */
export async function presentLogin(
  channel: LoginChannel,
  mechanism: PeerMechanism,
  host: string,
): Promise<void> {
  const initiator = await channel.during(mechanism.initiate(host));
  let message: Buffer | null = initiator.start();
  for (let round = 0; round < ROUNDS_MAX; round++) {
    await channel.send(LoginStatus.inProgress, message);
    const { status, token } = await channel.receive();
    if (status === LoginStatus.accepted) {
      if (!initiator.isComplete && token.length > 0) initiator.step(token);
      if (initiator.isComplete) return;
      throw new SaslError("it accepted the login without authenticating itself");
    }
    if (status !== LoginStatus.inProgress) {
      mechanism.refused?.(host);
      throw new SaslError("it refused the login; its log has the reason");
    }
    message = initiator.step(token);
  }
  throw new SaslError(TOO_MANY_ROUNDS);
}

/**
 * Checks a login, and returns its user. The other end does not learn the reason of a refusal.
 *
 * @throws SaslError
 */
export async function verifyLogin(channel: LoginChannel, acceptor: SaslAcceptor): Promise<string> {
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const step = acceptor.step((await channel.receive()).token);
    if (step.kind === "accepted") {
      await channel.send(LoginStatus.accepted, step.token);
      return step.user;
    }
    if (step.kind === "failed") {
      await channel.send(LoginStatus.refused, Buffer.alloc(0));
      throw new SaslError(step.reason);
    }
    await channel.send(LoginStatus.inProgress, step.token);
  }
  throw new SaslError(TOO_MANY_ROUNDS);
}
