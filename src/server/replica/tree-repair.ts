/**
 * Compares this server's tree digest with the quorum's (decision 0028). If it has diverged, the
 * server quarantines its data and resyncs from the leader.
 */
import { formatHex } from "../../wire/index.ts";
import { COMPARISONS_MAX, type DigestRequest } from "../../zab/index.ts";
import type { ReplicaOptions } from "./replica-options.ts";

/** This many quarantines indicate a recurring fault, and more would fill the disk. */
const QUARANTINES_MAX = 3;

type Options = Pick<ReplicaOptions, "peer" | "storage" | "logger" | "metrics" | "resyncs">;

export class TreeRepair {
  /** Whether the last comparison in this role found a mismatch. */
  differs = false;
  readonly #options: Options;
  /** This server's digests at the latest comparisons, by zxid. */
  readonly #own = new Map<bigint, bigint>();
  /** Whether no result has come in this role yet. */
  #isFirst = true;
  #isReported = false;

  constructor(options: Options) {
    this.#options = options;
  }

  /** @param digest of the tree after the transaction that the request names. */
  answer(request: DigestRequest, digest: bigint): void {
    if (!this.#options.peer.isServing) return;
    this.#own.set(request.zxid, digest);
    const [oldest = request.zxid] = this.#own.keys();
    if (this.#own.size > COMPARISONS_MAX) this.#own.delete(oldest);
    request.answer(digest);
  }

  /** Drops the digests when a role ends, because the tree may be replaced before the next one. */
  forget(): void {
    this.#own.clear();
    this.#isFirst = true;
    this.#isReported = false;
    this.differs = false;
  }

  /** Handles the digest that a quorum had after the transaction `zxid`. */
  agreed(zxid: bigint, expected: bigint): void {
    const { peer, metrics, logger } = this.#options;
    const actual = this.#own.get(zxid);
    if (actual === undefined || !peer.isServing) return;
    const isFirst = this.#isFirst;
    this.#isFirst = false;
    this.differs = actual !== expected;
    if (!this.differs) {
      // Earlier mismatches were those of a tree that is replaced, or of another leader.
      if (isFirst) metrics.digestMismatches = 0;
      return;
    }
    metrics.digestMismatches += 1;
    const keptBecause = this.#findObstacle();
    if (!this.#isReported) {
      logger.error("Digest mismatch: the tree's digest is not the quorum's", {
        zxid: formatHex(zxid),
        expected: formatHex(expected),
        actual: formatHex(actual),
        ...(keptBecause !== undefined && { keptBecause }),
      });
    }
    this.#isReported = true;
    if (keptBecause === undefined) peer.discardHistory();
  }

  #findObstacle(): string | undefined {
    const { resyncs, storage } = this.#options;
    if (!resyncs) return "ensemble.resyncOnMismatch is false";
    if (storage.quarantineCount < QUARANTINES_MAX) return undefined;
    // Somebody may have removed the directories. The next comparison then sees that.
    storage.recountQuarantines().catch(() => undefined);
    return `${QUARANTINES_MAX} 'quarantine-<n>' directories already exist`;
  }
}
