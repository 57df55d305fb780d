/**
 * A server's copy of the ensemble's session key (decision 0039). Only a leader changes its state.
 *
 * Invariants:
 * 1. A state goes to the disk, and over each link, before all that is proposed after it. So a
 *    server that has a session in its log accepts that session's password.
 * 2. A state is written before its epoch is entered. So a disk with a later epoch has had a leader
 *    that issued ZooKeeper's passwords.
 * 3. A state does not outlast its history: it is marked as outdated before another history follows.
 */
import { NO_ROUND, PacketType, encodeSessionKey } from "../wire/index.ts";
import type { KeySupport, SessionKeyState } from "../wire/index.ts";
import type { Learner } from "./leading/learner-table.ts";
import { startDiskOp, type PeerContext } from "./peer-context.ts";

/** How soon a change of the settings or of the learners is noticed. */
export const SUPPORT_CHECK_MS = 250;

/** Returns the state by which this server issues and accepts passwords. */
export function keyInForce({ sessionKey, currentEpoch }: PeerContext): SessionKeyState | undefined {
  const { stored, isWithheld } = sessionKey;
  if (stored === undefined || (stored.epoch >= currentEpoch && !isWithheld)) return stored;
  return { ...stored, phase: "zookeeper", round: NO_ROUND, isReturning: false };
}

/** Whether this server announces the key in its handshakes. */
export function sharesKey({ sessionKey }: PeerContext): boolean {
  return sessionKey.newSecret !== undefined && !sessionKey.isWithheld;
}

/** Puts a state in force, and passes it on to the learners that have an earlier one. */
export function adoptKey(
  context: PeerContext,
  state: SessionKeyState,
  learners: Iterable<Learner>,
): void {
  context.sessionKey.stored = state;
  startDiskOp(context, { seq: context.outbox.nextSeq(), kind: "session-key", state });
  // A stream of history may outlast many states.
  for (const learner of learners)
    if (learner.sessionKey !== undefined && !learner.isCatchingUp) giveKey(context, learner);
}

/** Sends the state to a learner that serves clients. Call before and after a stream of history. */
export function giveKey(context: PeerContext, learner: Learner): void {
  const { stored } = context.sessionKey;
  if (stored === undefined || stored === learner.sessionKey || !sharesKey(context)) return;
  if (!servesClients(learner) || !learner.supports.hasSessionKeys) return;
  learner.sessionKey = stored;
  context.outbox.send(learner.link, PacketType.sessionKey, -1n, encodeSessionKey(stored));
}

/** Whether a learner was admitted, and is no archiver. Nobody else has a say about the key. */
export function servesClients({ isArchiver, stage }: Learner): boolean {
  return !isArchiver && stage !== "connected";
}

/** Whether a learner runs ZooKeeper or an older release, and is about to serve clients. */
export function lacksKeySupport(learner: Learner): boolean {
  const hasEpoch = learner.stage !== "identified" && learner.stage !== "informed";
  return servesClients(learner) && hasEpoch && !learner.supports.hasSessionKeys;
}

/** Whether a learner would refuse clients that still have keyed passwords, and so should wait. */
export function isTooEarly(context: PeerContext, learner: Learner): boolean {
  const key = keyInForce(context);
  return lacksKeySupport(learner) && key !== undefined && mayBeKeyed(key);
}

/** Whether clients may hold keyed passwords that they have had no time to give up. */
export function mayBeKeyed({ phase, isReturning }: SessionKeyState): boolean {
  return phase !== "zookeeper" || isReturning;
}

/** Returns what this server and its learners can do. A learner counts once its key is durable. */
export function findKeySupport(context: PeerContext, learners: Iterable<Learner>): KeySupport {
  const able = [context.sid];
  let needsZooKeeper = context.sessionKey.needsZooKeeper();
  for (const learner of learners) {
    const { keySupport, stage } = learner;
    needsZooKeeper ||= lacksKeySupport(learner) || keySupport?.needsZooKeeper === true;
    if (stage === "synced") for (const sid of keySupport?.able ?? []) able.push(sid);
  }
  return { able, needsZooKeeper };
}
