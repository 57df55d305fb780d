/**
 * Fences keep out a server whose id has gone to another one (decision 0027). An incarnation
 * tells servers of one id apart; on Kubernetes it is the uid of the pod. Each disk lists the fenced
 * incarnations, and learner and leader join their lists in the handshake.
 *
 * Invariants:
 * 1. A leader has a voter's list before it counts that voter for anything.
 * 2. A leader counts no fenced incarnation. If it is not in service when it hears of a fence, it
 *    gives up, because it may have counted one already.
 * 3. A server that finds itself in a list takes no role any more.
 */
import { FENCED_MAX } from "../wire/index.ts";
import type { PeerContext } from "./peer-context.ts";

/** Whether an incarnation is fenced. A server that reports none cannot be fenced. */
export function isFenced({ volume }: PeerContext, incarnation: string | undefined): boolean {
  return incarnation !== undefined && volume.record.fenced?.includes(incarnation) === true;
}

/** Adds incarnations to the list on this server's disk. */
export function addFences(context: PeerContext, incarnations: readonly string[] = []): void {
  const added = new Set(incarnations.filter((one) => !isFenced(context, one)));
  if (added.size === 0) return;
  context.logger.warn("Fencing replaced servers", { incarnations: [...added] });
  context.volume.save({
    fenced: [...(context.volume.record.fenced ?? []), ...added].slice(-FENCED_MAX),
  });
}
