/**
 * How a learner handles reconfigurations: what it records, what it puts in force, and whether it
 * can keep its role (ZooKeeper 3.9 `QuorumPeer.processReconfig`). Its role ends when another server
 * becomes the leader, or when the learner changes from observer to follower or back.
 */
import { NO_VOTE, WireError, runIn, zxidCounter } from "../../wire/index.ts";
import type { LinkPacket, Run } from "../../wire/index.ts";
import { parseMembership, type Membership } from "../membership.ts";
import { isObserver, type PeerContext } from "../peer-context.ts";

export class LearnerReconfig {
  /** Whether this learner gets only committed transactions, and acknowledges none. */
  readonly isObserver: boolean;
  readonly #context: PeerContext;
  readonly #leader: bigint;
  /** The configuration that came with NEWLEADER; UPTODATE puts it in force. */
  #leaderConfig: Membership | undefined;
  #designated: bigint | undefined;

  constructor(context: PeerContext, leader: bigint) {
    this.#context = context;
    this.#leader = leader;
    this.isObserver = isObserver(context);
  }

  /** The server to follow once the role has ended; undefined if it must be elected. */
  get designated(): bigint | undefined {
    return this.#designated;
  }

  /**
   * Records the configuration in NEWLEADER, the newest that the leader knows. If it is not
   * committed, it is in the log as well, and was recorded when it was proposed.
   *
   * @throws QuorumConfigError
   */
  receiveNewLeader(data: Buffer | null): void {
    const { configs } = this.#context;
    if (!configs.isChangeable || data === null || data.length <= 1) return;
    this.#leaderConfig = parseMembership(data.toString("utf8"));
  }

  /**
   * Puts the configuration from NEWLEADER in force. Returns the reason if the role ends. A leader
   * in service may have sent a configuration that is only proposed; it comes into force with its
   * commit.
   */
  receiveUpToDate(): string | undefined {
    const config = this.#leaderConfig;
    if (config === undefined) return undefined;
    const { version } = config;
    const isProposed = zxidCounter(version) !== 0 && version > this.#context.history.last;
    if (isProposed) return undefined;
    const leads = config.voters.includes(this.#leader);
    return this.activate(config, leads ? this.#leader : NO_VOTE);
  }

  /**
   * Puts `next` in force, with `designated` as its leader. Returns the reason if the role ends now.
   * A role in service lasts until the driver has answered its clients.
   */
  activate(next: Membership, designated: bigint, isServing = false): string | undefined {
    const { configs, leavesGracefully, outbox } = this.#context;
    if (!configs.activate(next)) return undefined;
    const isSameRole = isObserver(this.#context) === this.isObserver;
    const keepsLeader = designated === this.#leader;
    if (keepsLeader && isSameRole) return undefined;
    if (configs.voters.mayLead(designated)) this.#designated = designated;
    const reason = isSameRole
      ? "The new configuration names another leader"
      : "This server has a different role in the new configuration";
    if (!isServing || !leavesGracefully) return reason;
    outbox.pending.events.push({ kind: "leaving", keepsLeader, reason });
    return undefined;
  }
}

/**
 * Splits INFORMANDACTIVATE: the designated leader's id comes first, then the transaction.
 *
 * @throws WireError
 */
export function splitActivation({ zxid, data }: LinkPacket): { designated: Buffer; run: Run } {
  if (data === null || data.length <= 8) {
    throw new WireError("bad-value", "INFORMANDACTIVATE without a transaction");
  }
  return { designated: data.subarray(0, 8), run: runIn(zxid, data.subarray(8)) };
}
