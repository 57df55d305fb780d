/**
 * Changes the members and the leader at random times, whatever else happens. Voters and observers
 * join, leave, replace each other and change their roles. Leaders are asked to hand over to a given
 * server or to any. Clients request the changes. Several clients may ask at once, and a request may
 * be out of date: the version that it names lets only one of them through.
 *
 * No change may make a quorum of servers that have lost their disks. A change that leaves fewer
 * voters applies only to the configuration that it was based on. A server gets no data before a
 * change names it, so where disks are lost, it joins as an observer and votes once it has the data.
 */
import { assertDefined, randomInt } from "../../../src/base/index.ts";
import type { ServerRole } from "../../../src/wire/index.ts";
import { votersOf } from "./model-members.ts";
import type { MemberRequest, Roles } from "./request.ts";
import type { SimClient } from "./sim-client.ts";
import type { Server, World } from "./world.ts";

/** Time after which a change that did not happen is requested again, in ms. */
const insistEveryMs = 300;

const nobody: Roles = new Map();

export class MemberChanges {
  readonly #world: World;
  readonly #clients: readonly SimClient[];
  readonly #disturbed: () => void;
  #isOn = true;
  #formerVersion = 0n;

  /** @param disturbed called before a change that may end a leader's epoch. */
  constructor(world: World, clients: readonly SimClient[], disturbed: () => void) {
    this.#world = world;
    this.#clients = clients;
    this.#disturbed = disturbed;
  }

  start(): void {
    const { changeEveryMs, handOverEveryMs } = this.#world.options.members;
    this.#every(changeEveryMs, () => {
      this.#disturbed();
      this.#change();
    });
    // Hand-overs are not reported as disturbances, because clients must not notice them.
    this.#every(handOverEveryMs, () => this.#handOver());
  }

  stop(): void {
    this.#isOn = false;
  }

  /** Repeats requests until the members have changed once more. */
  insist(): void {
    const { scheduler, history } = this.#world;
    const before = history.members.changeCount;
    const ask = (): void => {
      if (history.members.changeCount > before) return;
      this.#change();
      scheduler.after(insistEveryMs, ask);
    };
    ask();
  }

  /** Repeats a request for all other servers to become observers, until `isDone`. */
  admitAll(isDone: () => boolean): void {
    if (isDone()) return;
    const { scheduler, history, servers } = this.#world;
    const others = servers.filter(({ sid }) => !history.members.newest.roles.has(sid));
    const joining: Roles = new Map(others.map(({ sid }) => [sid, "observer"]));
    const request = { kind: "reconfig", joining, leaving: [], all: undefined } as const;
    if (others.length > 0) this.#change({ ...request, fromVersion: this.#version() });
    scheduler.after(insistEveryMs, () => this.admitAll(isDone));
  }

  /** Sends a change, by default a random one, from a random client, if one is connected. */
  #change(wanted?: MemberRequest): void {
    const able = this.#clients.filter(({ isConnected, isClosing }) => isConnected && !isClosing);
    if (able.length === 0) return;
    const client = this.#pick(able);
    const request = wanted ?? this.#request();
    client.process.enter(() => client.write(request));
  }

  #every(everyMs: number, fault: () => void): void {
    if (everyMs === 0) return;
    const { random, scheduler } = this.#world;
    scheduler.after(randomInt(random, 1, everyMs * 2), () => {
      if (!this.#isOn) return;
      fault();
      this.#every(everyMs, fault);
    });
  }

  #handOver(): void {
    const { random, servers } = this.#world;
    const leader = servers.find(({ isLeading }) => isLeading);
    const target = random.next() < 0.5 ? undefined : this.#pick(servers).sid;
    leader?.handOver(target);
  }

  #request(): MemberRequest {
    const { random, history } = this.#world;
    const { roles } = history.members.newest;
    const version = this.#version();
    const request = { kind: "reconfig", joining: nobody, leaving: [], all: undefined } as const;
    const dice = random.next();
    if (dice < 0.15) return { ...request, all: this.#anyRoles(), fromVersion: -1n };
    // A request with an outdated version is refused, unless it accepts any version.
    const stale = random.next() < 0.2 ? this.#formerVersion : version;
    this.#formerVersion = version;
    const comer = this.#comer(roles);
    const goer = this.#goer(roles, dice > 0.7);
    if (dice < 0.4 && comer !== undefined) {
      const fromVersion = random.next() < 0.5 ? -1n : stale;
      const role = this.#mayVote(comer) ? this.#role() : "observer";
      return { ...request, joining: new Map([[comer, role]]), fromVersion };
    }
    if (dice < 0.6 || goer === undefined) return this.#roleChange(roles, stale);
    const isReplaced = dice > 0.7 && comer !== undefined && this.#mayVote(comer);
    const joining: Roles = isReplaced ? new Map([[comer, "participant" as const]]) : nobody;
    if (joining.size === 0 && !this.#isSpared(goer, roles)) return this.#roleChange(roles, stale);
    return { ...request, joining, leaving: [goer], fromVersion: stale };
  }

  /** Returns a request to make a voter an observer or the reverse, if enough voters are left. */
  #roleChange(roles: Roles, fromVersion: bigint): MemberRequest {
    const sid = this.#pick([...roles.keys()]);
    const isDemoted = roles.get(sid) === "participant" && this.#isSpared(sid, roles);
    const isPromoted = roles.get(sid) === "observer" && this.#hasData(this.#server(sid));
    const before = assertDefined(roles.get(sid), "a member has a role");
    const role: ServerRole = isDemoted ? "observer" : isPromoted ? "participant" : before;
    return {
      kind: "reconfig",
      joining: new Map([[sid, role]]),
      leaving: [],
      all: undefined,
      fromVersion,
    };
  }

  /** Returns random roles for servers with the data, or the current ones if too few would vote. */
  #anyRoles(): Roles {
    const { random, options, servers, history } = this.#world;
    const able = servers.filter((server) => this.#hasData(server));
    const roles = new Map<bigint, ServerRole>();
    for (const { sid } of able) {
      const dice = random.next();
      if (dice < 0.8) roles.set(sid, dice < 0.6 ? "participant" : "observer");
    }
    const isEnough = votersOf(roles).length >= options.members.votersMin;
    return isEnough ? roles : history.members.newest.roles;
  }

  #mayVote(sid: bigint): boolean {
    const { wipeEveryMs, rotEveryMs, skewEveryMs = 0 } = this.#world.options.faults;
    return wipeEveryMs + rotEveryMs + skewEveryMs === 0 || this.#hasData(this.#server(sid));
  }

  /** Returns a server that is no member. */
  #comer(roles: Roles): bigint | undefined {
    const { servers } = this.#world;
    const able = servers.filter((server) => !roles.has(server.sid));
    return able.length === 0 ? undefined : this.#pick(able).sid;
  }

  #goer(roles: Roles, isVoter: boolean): bigint | undefined {
    const able = isVoter ? votersOf(roles) : [...roles.keys()];
    return able.length === 0 ? undefined : this.#pick(able);
  }

  /** Whether enough voters are left without `sid`. */
  #isSpared(sid: bigint, roles: Roles): boolean {
    const left = votersOf(roles).filter((voter) => voter !== sid);
    return left.length >= Math.max(1, this.#world.options.members.votersMin);
  }

  #hasData({ replica, isServing }: Server): boolean {
    return isServing && replica?.peer.volumeState === "complete";
  }

  /** Returns the version of the newest configuration. Only servers know that of the first one. */
  #version(): bigint {
    const { servers, history } = this.#world;
    const { version } = history.members.newest;
    if (version !== 0n) return version;
    const serving = servers.find(({ isServing }) => isServing);
    return serving?.replica?.peer.membership.version ?? 0n;
  }

  #role(): ServerRole {
    return this.#world.random.next() < 0.75 ? "participant" : "observer";
  }

  #server(sid: bigint): Server {
    const server = this.#world.servers.find((one) => one.sid === sid);
    return assertDefined(server, "members are servers");
  }

  #pick<T>(from: readonly T[]): T {
    return from[randomInt(this.#world.random, 0, from.length)]!;
  }
}
