/**
 * Checks that a leader accepts the password that each client holds, and that an id alone resumes no
 * session. With `passwordFlipEveryMs`, the members' setting changes at random, so that faults hit
 * every step between keyed passwords and ZooKeeper's.
 */
import { formatHex, sessionPassword } from "../../../src/wire/index.ts";
import { Violation } from "../violation.ts";
import type { SimClient } from "./sim-client.ts";
import type { World } from "./world.ts";

const CHECK_EVERY_MS = 20;

export class PasswordChecker {
  /** How often the leaders' phase has changed. */
  changeCount = 0;
  readonly #world: World;
  readonly #clients: readonly SimClient[];
  #wantsZooKeeper = false;
  #phase = "keyed";
  #newestEpoch = 0;
  #hasLedAlone = false;

  constructor(world: World, clients: readonly SimClient[]) {
    this.#world = world;
    this.#clients = clients;
  }

  start(): void {
    const { scheduler, options, random, servers } = this.#world;
    const { passwordFlipEveryMs, faultyMs } = options;
    const isFlipping = passwordFlipEveryMs !== undefined && scheduler.nowMs < faultyMs;
    if (!isFlipping) this.#wantsZooKeeper = false;
    else if (random.next() < CHECK_EVERY_MS / passwordFlipEveryMs)
      this.#wantsZooKeeper = !this.#wantsZooKeeper;
    for (const { live } of servers)
      if (live) Object.assign(live, { hasZooKeeperPasswords: this.#wantsZooKeeper });
    this.#check();
    scheduler.after(CHECK_EVERY_MS, () => this.start());
  }

  #check(): void {
    const { servers, options } = this.#world;
    for (const { replica } of servers)
      this.#newestEpoch = Math.max(this.#newestEpoch, replica?.peer.currentEpoch ?? 0);
    const leader = servers.find(
      ({ isLeading, isServing, replica }) =>
        isLeading && isServing && replica?.peer.currentEpoch === this.#newestEpoch,
    );
    const { replica, sessionKeys } = leader ?? {};
    if (replica === undefined || sessionKeys === undefined) return;
    const { phase } = replica.peer.sessionKey!;
    if (phase !== this.#phase) this.changeCount += 1;
    this.#phase = phase;
    // A sole voter cannot tell its own crash in a new log file from ZooKeeper's writes.
    this.#hasLedAlone ||= options.voters === 1 || replica.peer.membership.voters.length === 1;
    const isClosed = options.passwordFlipEveryMs === undefined && !this.#hasLedAlone;
    for (const { sessionId, password } of this.#clients) {
      if (!replica.tree.globalSessions.has(sessionId)) continue;
      const session = `session ${formatHex(sessionId)} in phase ${phase}`;
      if (sessionKeys.verify(sessionId, password) === undefined)
        throw new Violation("passwords stay valid", `the leader would refuse ${session}`);
      if (isClosed && sessionKeys.verify(sessionId, sessionPassword(sessionId)) !== undefined)
        throw new Violation("an id resumes no session", `the leader would hand out ${session}`);
    }
  }
}
