/**
 * Follows the ensemble's configuration. Members that the caller did not name become further servers
 * to try, after the caller's own. When members are added, some clients move to them, so that each
 * server gets its share. A client moves only to a server that accepts its connection, and when it
 * awaits no reply.
 */
import { randomInt, formatAddress, type Random } from "../../base/index.ts";
import type { Timers } from "../../system/index.ts";
import type { ReadOptions } from "../client-options.ts";
import type { EnsembleConfig } from "../reconfiguration.ts";
import type { WatchEvent } from "../session/watch-table.ts";
import type { Transport } from "../transport/transport.ts";
import type { ServerAddress } from "./connect-string.ts";
import { memberAddresses } from "./member-addresses.ts";
import { probe } from "./probe.ts";

/** The maximum jitter before a client moves, to avoid a thundering herd. */
const MOVE_MS_MAX = 5000;

/** What following needs of a client. */
export interface FollowParts {
  readonly known: readonly ServerAddress[];
  readonly random: Random;
  readonly timers: Timers;
  readonly transport: Transport;
  readonly getConfig: (options: ReadOptions) => Promise<EnsembleConfig>;
  /** Sets the servers to try after the known ones. */
  readonly alsoTry: (servers: readonly ServerAddress[]) => void;
  /** Moves the session to another server. */
  readonly moveTo: (server: ServerAddress) => void;
}

/** Follows the members of one ensemble. */
export class MemberFollower {
  readonly #parts: FollowParts;
  #members: ReadonlySet<string> | null = null;
  #isFollowing = false;
  #cancel: () => void = () => undefined;

  constructor(parts: FollowParts) {
    this.#parts = parts;
  }

  /** Begins to follow, if that has not succeeded on an earlier connection. */
  connected(): void {
    if (!this.#isFollowing) void this.#follow();
  }

  /** Stops timers. Called when the client is closed. */
  stop(): void {
    this.#cancel();
  }

  /** Reads the configuration, now and whenever it changes. */
  async #follow(): Promise<void> {
    let text: string;
    try {
      ({ text } = await this.#parts.getConfig({ watch: this.#onChange }));
      this.#isFollowing = true;
    } catch {
      // Old servers have no configuration to read, and others may not allow it.
      this.#isFollowing = false;
      return;
    }
    const members = memberAddresses(text, this.#parts.known);
    const known = new Set(this.#parts.known.map(formatAddress));
    this.#parts.alsoTry(members.filter((member) => !known.has(formatAddress(member))));
    const before = this.#members;
    this.#members = new Set(members.map(formatAddress));
    if (before !== null) this.#balance(members, before);
  }

  readonly #onChange = ({ type }: WatchEvent): void => {
    if (type !== "watchLost") void this.#follow();
  };

  /** May move to an added member, so that each member gets an equal share of the clients. */
  #balance(members: readonly ServerAddress[], before: ReadonlySet<string>): void {
    const { random, timers } = this.#parts;
    const added = members.filter((member) => !before.has(formatAddress(member)));
    const target = added[randomInt(random, 0, Math.max(1, added.length))];
    if (target === undefined || random.next() >= added.length / members.length) return;
    this.#cancel();
    this.#cancel = timers.start(randomInt(random, 0, MOVE_MS_MAX), () => {
      this.#cancel = probe(this.#parts, target, null, (answer) => {
        if (answer !== null) this.#parts.moveTo(target);
      });
    });
  }
}
