/** The disk of a simulated member: its history and its promises. */

/** The membership, which is part of the history. */
export interface Config {
  readonly version: bigint;
  readonly voters: readonly number[];
  readonly observers: readonly number[];
}

/** A transaction: a write, or a change of the membership. No two transactions have the same id. */
export interface Entry {
  readonly id: number;
  readonly epoch: number;
  readonly config: Config | null;
}

/** A volume. */
export class Disk {
  log: Entry[] = [];
  acceptedEpoch = 0;
  /**
   * Whether it has everything that its member ever acknowledged. An empty disk is whole only if its
   * member is a founder.
   */
  isWhole = false;
  /** The ensemble that its data belongs to; null while it has no data. */
  uid: string | null = null;
  /** Whether it has the data of another ensemble. */
  isForeign = false;
  /** The membership that a founder begins with. */
  initialConfig: Config | null = null;

  /** The identity for which it has archived data beside its history; null if it has none. */
  staged: string | null = null;

  /** The pods that its member keeps out. */
  readonly fenced = new Set<string>();

  /** The pod that has fenced itself on this disk. It runs, and takes no part. */
  frozenFor: string | null = null;

  /** Joins the fences of a learner and its leader, as their handshake does. */
  shareFences(other: Disk): void {
    for (const uid of other.fenced) this.fenced.add(uid);
    for (const uid of this.fenced) other.fenced.add(uid);
  }

  /** The newest membership that this disk knows. */
  config(): Config | null {
    const last = this.log.findLast(({ config }) => config !== null);
    return last?.config ?? this.initialConfig;
  }

  /** Whether its history is at least as new as that of `other`. */
  isLevelWith(other: Disk): boolean {
    const [mine, theirs] = [this.log.at(-1)?.epoch ?? 0, other.log.at(-1)?.epoch ?? 0];
    return mine === theirs ? this.log.length >= other.log.length : mine > theirs;
  }

  copyFrom(other: Disk): void {
    this.log = [...other.log];
    this.uid = other.uid;
  }

  /** Empties the disk, as a member does when it sets its data aside. */
  clear(): void {
    this.log = [];
    this.acceptedEpoch = 0;
    this.isWhole = false;
    this.uid = null;
    this.initialConfig = null;
    this.fenced.clear();
  }
}
