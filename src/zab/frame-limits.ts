/**
 * The longest requests that the servers of an ensemble accept (`jute.maxbuffer`). A leader that
 * turned a longer request into a transaction would lose each learner that cannot read it. A learner
 * that forwarded a longer request would lose its leader.
 *
 * Ensemble servers report their limits when they join. ZooKeeper servers report none, so this
 * server assumes the limit that it was given for them. The limit of an absent member is kept,
 * because the member will be sent what it has missed.
 *
 * The core only keeps the limits; the code that turns requests into transactions checks them.
 */
import type { ServerExtensions } from "../wire/index.ts";

export class FrameLimits {
  /** This server's own limit, in bytes. */
  readonly own: number;
  readonly #zookeepers: number;
  /** The limit while this server follows a leader: the lower one of the two. */
  #ofLeader: number | undefined;
  /** A lower limit that the leader has reported of another learner. The leader enforces it. */
  #ofOthers: number | undefined;
  readonly #ofLearners = new Map<bigint, number>();
  /** The lowest limit of this server and its learners. */
  #least: number;

  /**
   * @param own - limit of this server, in bytes.
   * @param zookeepers - limit of each member that is a ZooKeeper server, in bytes.
   */
  constructor(own = Infinity, zookeepers = own) {
    this.own = own;
    this.#zookeepers = zookeepers;
    this.#least = own;
  }

  /** The longest request that all its recipients accept, in bytes. */
  get inForce(): number {
    return this.#ofLeader ?? this.#least;
  }

  /** The limit that this server reports to its learners; undefined if there is none. */
  get advertised(): number | undefined {
    const limit = this.#ofLeader ?? this.own;
    return limit === Infinity ? undefined : limit;
  }

  /** The longest request that the whole ensemble takes, as far as this server knows. */
  get ofEnsemble(): number {
    return Math.min(this.inForce, this.#ofOthers ?? Infinity);
  }

  /** The limit of the ensemble, if it is below `told`. */
  get advertisedMin(): number | undefined {
    return this.ofEnsemble < (this.advertised ?? Infinity) ? this.ofEnsemble : undefined;
  }

  receivePing(extensions: ServerExtensions): void {
    this.#ofOthers = extensions.leastFrameBytes;
  }

  /** Drops the limit of the former leader, because this server begins to lead. */
  lead(): void {
    this.#ofLeader = this.#ofOthers = undefined;
  }

  /** Applies the limit that the leader of this server has reported. */
  follow(extensions: ServerExtensions): void {
    this.#ofLeader = Math.min(this.own, this.#limitOf(extensions));
    this.#ofOthers = extensions.leastFrameBytes;
  }

  /** Adds the limit of a learner that joins. */
  admit(sid: bigint, extensions: ServerExtensions): void {
    this.#ofLearners.set(sid, this.#limitOf(extensions));
    this.#findLeast();
  }

  /** Drops the limit of a learner that has left and is not a member. */
  forget(sid: bigint): void {
    if (this.#ofLearners.delete(sid)) this.#findLeast();
  }

  #findLeast(): void {
    this.#least = Math.min(this.own, ...this.#ofLearners.values());
  }

  #limitOf(told: ServerExtensions): number {
    return told.frameBytesMax ?? this.#zookeepers;
  }
}
