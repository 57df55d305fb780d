/**
 * Plays one static fault. Server 1 leads, the fault begins, and server 1 is killed and starts
 * again. The other voters must have a leader within the bound of docs/operate/failover.md.
 */
import { Violation } from "../../violation.ts";
import type { SimOptions } from "../options.ts";
import { createStage, manualSettings, type Stage } from "../stage.ts";
import type { Workload } from "../workload.ts";
import type { Server, World } from "../world.ts";
import { victimsOf, type StaticFault } from "./cells.ts";

const TRANSFER_AT_MS = 1_000;
const FAULT_AT_MS = 2_500;
/** A leader counts only if it lasts so long. */
const STEADY_MS = 3_000;
const POLL_MS = 10;

/** What each unreachable winner may cost, besides the wait for a dropped connection. */
const ATTEMPT_MS = 2_000;

export function withStaticFault(staticFault: StaticFault, electionTimeoutMs?: 0): SimOptions {
  return {
    ...manualSettings,
    staticFault,
    electionTimeoutMs,
    voters: staticFault.voters,
    observers: 0,
    clients: 0,
    faultyMs: 120_000,
    healMaxMs: 60_000,
    sessionTimeoutMs: 20_000,
  };
}

export class StaticFaultStage {
  outage: { readonly ms: number; readonly victimWins: number } | undefined;
  isOver = false;
  readonly #world: World;
  readonly #fault: StaticFault;
  readonly #victims: readonly Server[];

  constructor(world: World, workload: Workload) {
    const { scheduler, servers, options } = world;
    this.#world = world;
    this.#fault = options.staticFault!;
    this.#victims = victimsOf(this.#fault).map((sid) => servers[sid - 1]!);
    scheduler.after(TRANSFER_AT_MS, () => servers.find((one) => one.isLeading)!.handOver(1n));
    scheduler.after(FAULT_AT_MS - 500, () => {
      workload.addClient({ serverIndex: 0, timeoutMs: 40_000 }, true);
    });
    scheduler.after(FAULT_AT_MS, () => this.#begin(createStage(world, workload.clients)));
  }

  #begin({ leader, others, cut, clients: [client] }: Stage): void {
    const { scheduler, network, servers } = this.#world;
    if (leader.sid !== 1n || !servers.every(({ isServing }) => isServing))
      throw new Violation("the ensemble settles", "server 1 does not lead all others");
    const { victim, failure } = this.#fault;
    const hasMore = victim === "longest-log" || victim === "former-leader";
    const behind = hasMore ? others.filter((one) => one !== this.#victims[0]) : [];
    const endCut = cut([leader], behind);
    if (hasMore)
      client!.process.enter(() => client!.write({ kind: "delete", path: "/a", version: -1 }));
    scheduler.after(50, () => {
      // What the cut has held back must not arrive.
      for (const { host } of behind) network.giveUp(host, leader.host);
      const failureOf: typeof network.failureOf = (from, to) =>
        this.#isHit(from, to) ? failure : undefined;
      // A dial into the cut would wait, and server 1 would miss the election.
      network.failureOf = (from, to) =>
        failureOf(from, to) ?? (to.host === leader.host ? "refused" : undefined);
      network.resetFailing();
      if (victim === "highest-id-beside-a-dead-voter") servers[1]!.crash(true);
      const epoch = leader.replica!.peer.currentEpoch;
      leader.crash(false);
      scheduler.after(10, () => {
        network.failureOf = failureOf;
        endCut();
        leader.start();
      });
      this.#watch(epoch);
    });
  }

  #isHit(from: string, to: { readonly host: string; readonly port: number }): boolean {
    const { port, direction, map } = this.#fault;
    const sidOf = (host: string) => this.#world.servers.find((one) => one.host === host)?.sid ?? 0;
    if (map !== undefined)
      return map.failing.includes(`${sidOf(from)}>${sidOf(to.host)}:${to.port}`);
    const ports = { quorum: [2888], election: [3888], both: [2888, 3888] }[port];
    const hosts = { inbound: [to.host], outbound: [from], both: [from, to.host] }[direction];
    return ports.includes(to.port) && this.#victims.some(({ host }) => hosts.includes(host));
  }

  #watch(formerEpoch: number): void {
    const { scheduler, servers, network } = this.#world;
    const beganMs = scheduler.nowMs;
    let [sinceMs, victimWins, wasLeading] = [beganMs, 0, 0];
    const poll = (): void => {
      const leading = this.#victims.filter(({ isLeading }) => isLeading).length;
      victimWins += Math.max(0, leading - wasLeading);
      wasLeading = leading;
      const isLed = servers.some(
        (one) => one.isLeading && one.isServing && one.replica!.peer.currentEpoch > formerEpoch,
      );
      if (!isLed) sinceMs = scheduler.nowMs;
      this.outage = { ms: sinceMs - beganMs, victimWins };
      if (this.outage.ms > this.#boundMs())
        throw new Violation("a healthy majority elects a leader", `not in ${this.#boundMs()} ms`);
      this.isOver = scheduler.nowMs - sinceMs >= STEADY_MS;
      if (this.isOver) network.failureOf = () => undefined;
      else scheduler.after(POLL_MS, poll);
    };
    poll();
  }

  #boundMs(): number {
    const { tickMs, initLimitTicks } = this.#world.options;
    const { failure, map } = this.#fault;
    const waitMs = failure === "dropped" || map !== undefined ? initLimitTicks * tickMs : 0;
    return this.#victims.length * (waitMs + ATTEMPT_MS) + ATTEMPT_MS;
  }
}
