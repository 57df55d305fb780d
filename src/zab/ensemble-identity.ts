/**
 * The identity of the ensemble: a name that its first leader generates or is given. Every disk
 * keeps it, so that servers and disks of different ensembles stay apart. Ensemble servers exchange
 * it in votes and when a learner joins; a server that sends none is not checked.
 *
 * The identity travels with the history. A first leader writes its identity before its epoch, and
 * its learners adopt it before they acknowledge NEWLEADER. Once a quorum has acknowledged, every
 * later leader has the identity, because its history is no older than the newest in a quorum. From
 * then on the identity is final. Until then, a disk replaces an identity that never reached a
 * quorum with that of its leader.
 */
import type { PeerContext } from "./peer-context.ts";

/** Returns why a server with identity `theirs` does not belong here; undefined if it does. */
export function identityConflict(
  { volume }: PeerContext,
  theirs: string | undefined,
): string | undefined {
  const { ensembleId, isIdSettled } = volume.record;
  if (ensembleId === null || theirs === undefined || theirs === ensembleId) return undefined;
  return isIdSettled
    ? `It belongs to ensemble '${theirs}', but this server's disk belongs to '${ensembleId}'`
    : undefined;
}

/** Names the ensemble, if this leader is its first. */
export function nameNewEnsemble(context: PeerContext): void {
  const { volume, newEnsembleId, history, currentEpoch } = context;
  const isFirst = history.last === 0n && currentEpoch === 0;
  if (newEnsembleId === undefined || volume.record.ensembleId !== null || !isFirst) return;
  context.volume.save({ ensembleId: newEnsembleId, isIdSettled: false });
}

/** Adopts a leader's identity as a part of its history. */
export function adoptIdentity(context: PeerContext, theirs: string | undefined): void {
  if (theirs === undefined || theirs === context.volume.record.ensembleId) return;
  context.volume.save({ ensembleId: theirs, isIdSettled: false });
}

/** Makes the identity final, because a quorum has acknowledged the history that it came with. */
export function settleIdentity(context: PeerContext): void {
  const { ensembleId, isIdSettled } = context.volume.record;
  if (ensembleId !== null && !isIdSettled) context.volume.save({ isIdSettled: true });
}
