/**
 * Chooses one of several for a key, by rendezvous hashing: each pair of a key and an id has a
 * score, and the id with the highest one is chosen. All who know the same ids choose alike. When an
 * id comes or goes, only the keys that it gets or had change their choice.
 */

/** An id with its hash. */
export interface Candidate {
  readonly hash: number;
}

/** Returns the 32-bit FNV-1a hash of a text. */
export function hashOf(text: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < text.length; at++) {
    hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  }
  return mix(hash);
}

/** Returns the candidate for this key; null when there are none. */
export function chosenFor<T extends Candidate>(key: string, candidates: readonly T[]): T | null {
  const keyHash = hashOf(key);
  let best: T | null = null;
  let bestScore = -1;
  for (const candidate of candidates) {
    const score = mix(Math.imul(candidate.hash, 0x9e3779b1) ^ keyHash);
    if (score <= bestScore) continue;
    best = candidate;
    bestScore = score;
  }
  return best;
}

/** Spreads the differences between similar numbers over all bits (MurmurHash3's last step). */
function mix(value: number): number {
  let mixed = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return (mixed ^ (mixed >>> 16)) >>> 0;
}
