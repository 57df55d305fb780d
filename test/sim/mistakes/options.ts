/** The options of a run with a careless administrator. Every option is drawn from the seed. */
import { randomInt, seededRandom, type Random } from "../../../src/base/index.ts";

export type MistakeName =
  | "alone"
  | "restore"
  | "undo"
  | "recover"
  | "copy"
  | "swap"
  | "rollBack"
  | "foreignDisk"
  | "wipe"
  | "olderFiles"
  | "deleteFiles"
  | "deleteInUse"
  | "hotCopy"
  | "survivor"
  | "clones"
  | "grow"
  | "cutLog"
  | "reconfigure"
  | "zooKeeperDisk";

export interface MistakeOptions {
  readonly voters: number;
  /** The value of `ensemble.bootstrap`. */
  readonly bootstrap: "automatic" | "explicit";
  /** Whether each wiped disk gets the file `initialize`, so that it votes. @default false */
  readonly initialisesWiped?: boolean;
  /** The mistakes to draw from. */
  readonly mistakes: readonly MistakeName[];
  /** How often the administrator makes mistakes, and then follows the advice. */
  readonly rounds: number;
  /** Most mistakes before the administrator looks at `status`. */
  readonly inRowMax: number;
  /** Mean time between two crashes, restarts or partitions, or 0 for none. */
  readonly faultEveryMs: number;
  /** Chance that a server is killed where it should be stopped. */
  readonly killChance: number;
  /** Chance that the servers run undisturbed until each has saved what is committed. */
  readonly calmChance: number;
  /** Chance that one more server is down during the mistakes. */
  readonly absenceChance: number;
  /** Restarts after each mistake, so that the epoch passes that of a server that is away. */
  readonly restarts: number;
  /** Whether the run ends with `retirePeers`. */
  readonly retires: boolean;
  /** Whether it ends with `replaceInPlace` instead. */
  readonly replaces: boolean;
  readonly snapCount: number;
  readonly commitLogCount: number;
  readonly delayMaxMs: number;
}

export const MISTAKES: readonly MistakeName[] = [
  ...(["alone", "alone", "restore", "restore", "restore", "undo", "undo", "recover"] as const),
  ...(["copy", "swap", "rollBack", "rollBack", "foreignDisk", "wipe", "deleteFiles"] as const),
  ...(["olderFiles", "deleteInUse", "hotCopy", "survivor", "clones", "zooKeeperDisk"] as const),
  ...(["grow", "cutLog", "reconfigure"] as const),
];

export function optionsOf(seed: number): MistakeOptions {
  const random = seededRandom(seed ^ 0xad31);
  // Mistakes meet each other more often in a run that has only some kinds.
  const some = MISTAKES.filter(() => random.next() < 0.35);
  return {
    voters: pick(random, [3, 3, 3, 5]),
    bootstrap: pick(random, ["automatic", "explicit"]),
    mistakes: some.length > 0 && random.next() < 0.7 ? some : MISTAKES,
    rounds: randomInt(random, 2, 5),
    inRowMax: pick(random, [1, 2, 3]),
    faultEveryMs: pick(random, [0, 400, 1_200]),
    killChance: pick(random, [0, 0.2, 0.6]),
    calmChance: 0.05,
    absenceChance: 0.35,
    restarts: 0,
    retires: seed % 2 === 0,
    replaces: seed % 4 === 3,
    snapCount: pick(random, [6, 30, 100_000]),
    commitLogCount: pick(random, [1, 10, 500]),
    delayMaxMs: pick(random, [1, 4, 15]),
  };
}

export function pick<const T>(random: Random, from: readonly T[]): T {
  return from[randomInt(random, 0, from.length)]!;
}
