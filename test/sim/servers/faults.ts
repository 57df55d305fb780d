/**
 * Injects faults at random times, and heals them. `FaultOptions` sets the kinds of faults and how
 * often they come. The ensemble must keep its promises under every fault. It may stop serving, but
 * must serve again after `heal`.
 */
import { randomInt } from "../../../src/base/index.ts";
import { formatVolumeRecord, parseVolumeRecord } from "../../../src/wire/index.ts";
import type { SimFile } from "../machine/sim-file.ts";
import type { Address } from "../machine/tcp.ts";
import { dataFolder } from "./config-files.ts";
import type { FaultOptions, Interruption } from "./options.ts";
import type { Server, World } from "./world.ts";

/** A crash that waits for a disk operation comes within this many operations. */
const boundaryMax = 12;

/** A step of an aimed fault comes within this many decided transactions. */
const decisionsMax = 30;

export class Faults {
  catchUpCalls = 0;
  readonly #world: World;
  readonly #options: FaultOptions;
  readonly #disturbed: () => void;
  #isOn = true;
  /** The server whose disk was lost or damaged last, and the damaged file if there is one. */
  #spoilt: { readonly server: Server; readonly file: SimFile | undefined } | undefined;

  /** @param disturbed called when a fault starts or ends, because faults can delay messages. */
  constructor(world: World, disturbed: () => void) {
    this.#world = world;
    this.#options = world.options.faults;
    this.#disturbed = disturbed;
  }

  start(): void {
    const options = this.#options;
    const { network, random } = this.#world;
    this.#every(options.crashEveryMs, () => this.#crash());
    this.#every(options.stopEveryMs, () => this.#victim().stop());
    this.#every(options.partitionEveryMs, () => this.#partition());
    this.#every(options.linkResetEveryMs, () => {
      network.resetOne((_, to) => to.port !== 2181);
    });
    this.#every(options.clientResetEveryMs, () => {
      network.resetOne((_, to) => to.port === 2181);
    });
    this.#every(options.freezeEveryMs, () => this.#freeze());
    this.#every(options.slowDiskEveryMs, () => this.#slowDown());
    this.#every(options.diskErrorEveryMs, () => this.#victim().failDisk());
    this.#every(options.clockJumpEveryMs, () => {
      const { clockJumpMaxMs: max } = options;
      this.#anyServer().jumpClock(randomInt(random, -max, max + 1));
    });
    this.#every(options.wipeEveryMs, () => this.#wipe());
    this.#every(options.rotEveryMs, () => this.#rot());
    this.#every(options.skewEveryMs ?? 0, () => this.#skew());
    this.#every(options.deleteEveryMs ?? 0, () => this.#deleteFiles());
    if (options.blackoutInChangeMs !== undefined) this.#awaitChange(options.blackoutInChangeMs);
    const { diskFaultInLag, leavesLeaderAlone = false } = options;
    if (diskFaultInLag !== undefined) this.#afterDecisions(() => this.#spoilInLag(diskFaultInLag));
    if (leavesLeaderAlone) this.#afterDecisions(() => this.#leaveLeaderAlone());
    const { interruption } = options;
    if (interruption === undefined) return;
    this.#afterDecisions(() => {
      if (interruption.origin === undefined) this.#lag(interruption);
      else {
        this.#recordOrigin(interruption.origin);
        this.#afterDecisions(() => this.#lag(interruption));
      }
    });
  }

  /** Restarts all servers with the branch record that such a step leaves. */
  #recordOrigin(cause: NonNullable<Interruption["origin"]>): void {
    const file = `${dataFolder}version-2/volume.json`;
    const origin = { cause, history: null, zxid: 0n, epoch: 1, key: "origin", replaces: [] };
    for (const server of this.#world.servers) server.crash(false);
    for (const server of this.#world.servers) {
      const record = parseVolumeRecord(server.disk.file(file, "open").bytes.toString());
      server.disk.install(
        file,
        formatVolumeRecord({ ...record, branch: { isSettled: true, origin } }),
      );
      server.start();
    }
  }

  #lag(interruption: Interruption): void {
    const { servers, scheduler } = this.#world;
    const leader = servers.find(({ isLeading }) => isLeading)!;
    const follower = servers.find(({ isLeading }) => !isLeading)!;
    follower.crash(false);
    if (interruption.origin !== undefined) follower.wipe();
    scheduler.after(500, () => {
      follower.start();
      this.#interrupt(interruption.target === "leader" ? leader : follower, follower, interruption);
    });
  }

  #interrupt(target: Server, follower: Server, { atCall, fault, lastsMs }: Interruption): void {
    const { network, scheduler } = this.#world;
    const isLink = (...ends: Address[]): boolean =>
      ends.some(({ host }) => host === follower.host) && ends.some(({ port }) => port === 2888);
    const isDue = (): boolean =>
      this.#isOn &&
      (follower.replica?.peer.role ?? "looking") !== "looking" &&
      !follower.isServing &&
      ++this.catchUpCalls === atCall;
    if (fault !== "EIO" && fault !== "ENOSPC") {
      const count = (): undefined => {
        if (!isDue()) return;
        scheduler.after(0, () => {
          if (fault === "disconnect") network.resetOne(isLink);
          else if (fault === "stop") target.stop();
          else {
            target.crash(true);
            target.start();
          }
        });
      };
      target.intercept(count);
      network.whenDelivered = (from, to) => {
        if (to.host === target.host && isLink(from, to)) count();
      };
      return;
    }
    let failing: { kind: string; untilMs: number } | undefined;
    target.intercept((kind) => {
      if (fault === "ENOSPC" && kind === "read") return undefined;
      if (isDue()) {
        failing = { kind, untilMs: scheduler.nowMs + lastsMs };
        return fault;
      }
      const fails = this.#isOn && failing?.kind === kind && scheduler.nowMs < failing.untilMs;
      return fails ? fault : undefined;
    });
  }

  /** Ends all faults, so that every server runs and is reachable. */
  heal(): void {
    this.#isOn = false;
    const { network, servers } = this.#world;
    network.isCalm = true;
    for (const server of servers) {
      server.disk.slowness = 1;
      server.disk.nextError = undefined;
      server.crashAfter(Infinity);
      server.thaw();
      server.start();
    }
    network.unblockAll();
  }

  /** Repeats `fault` at random intervals with a mean of `everyMs`, or never if that is 0. */
  #every(everyMs: number, fault: () => void): void {
    if (everyMs === 0) return;
    const { random, scheduler } = this.#world;
    scheduler.after(randomInt(random, 1, everyMs * 2), () => {
      if (!this.#isOn) return;
      this.#disturbed();
      fault();
      this.#every(everyMs, fault);
    });
  }

  /** Ends a fault after a random time, at most `maxMs`. */
  #later(maxMs: number, end: () => void): void {
    const { random, scheduler } = this.#world;
    scheduler.after(randomInt(random, 1, maxMs), () => {
      // `heal` has ended it already, and a server that has shut down since must stay down.
      if (!this.#isOn) return;
      this.#disturbed();
      end();
    });
  }

  /** Injects `fault` once some more transactions are decided, and all running servers serve. */
  #afterDecisions(fault: () => void): void {
    const { history, random, scheduler, servers } = this.#world;
    const count = history.count + randomInt(random, 1, decisionsMax);
    const poll = (): void => {
      if (!this.#isOn) return;
      const isSettled = servers.every(
        ({ process, isServing }) => process === undefined || isServing,
      );
      if (history.count < count || !isSettled) {
        scheduler.after(1, poll);
        return;
      }
      this.#disturbed();
      fault();
    };
    poll();
  }

  #leaveLeaderAlone(): void {
    for (const server of this.#world.servers) if (!server.isLeading) server.crash(true);
  }

  /** Leaves a majority running that lacks decided writes, and so must not elect a leader. */
  #spoilInLag(kind: "wipe" | "rot"): void {
    const { random, servers } = this.#world;
    const lagging = this.#anyServer();
    lagging.crash(true);
    this.#afterDecisions(() => {
      if (!this.#maySpoil) return;
      const others = servers.filter((server) => server !== lagging);
      for (const server of others) server.crash(true);
      const victim = others[randomInt(random, 0, others.length)]!;
      if (kind === "wipe") victim.wipe();
      this.#spoilt = {
        server: victim,
        file: kind === "rot" ? victim.rot("newest-log") : undefined,
      };
      for (const server of [lagging, victim]) {
        this.#later(this.#options.downMaxMs, () => server.start());
      }
    });
  }

  #crash(): void {
    const { random, servers } = this.#world;
    const options = this.#options;
    const isAll = random.next() < options.crashAllChance;
    const isPowerLoss = isAll || random.next() < options.powerChance;
    if (!isAll && isPowerLoss && random.next() < options.boundaryChance) {
      const victim = this.#victim();
      victim.crashAfter(randomInt(random, 1, boundaryMax));
      this.#later(options.downMaxMs, () => victim.start());
      return;
    }
    const one = this.#victim();
    for (const victim of isAll ? servers : [one]) {
      victim.crash(isPowerLoss);
      this.#later(options.downMaxMs, () => victim.start());
    }
  }

  #awaitChange(withinMs: number): void {
    const { scheduler, servers } = this.#world;
    if (!this.#isOn) return;
    const peer = servers.find(({ isLeading }) => isLeading)?.replica?.peer;
    const [old, next] = [peer?.membership.voters ?? [], peer?.lastSeen?.voters ?? []];
    if (next.length === 0 || next.filter((sid) => old.includes(sid)).length * 2 > next.length) {
      scheduler.after(1, () => this.#awaitChange(withinMs));
      return;
    }
    const { slowDiskFactor, slowsLeaderAfterMs } = this.#options;
    for (const { sid, disk, isLeading } of servers) {
      if (old.includes(sid) && !isLeading) disk.slowness = slowDiskFactor;
      if (!isLeading || slowsLeaderAfterMs === undefined) continue;
      scheduler.after(slowsLeaderAfterMs, () => {
        if (this.#isOn) disk.slowness = slowDiskFactor;
      });
    }
    this.#later(withinMs, () => {
      if (this.#isOn) for (const server of servers) server.crash(true);
    });
  }

  /** Separates servers into two groups, or one server from another or its clients, for a while. */
  #partition(): void {
    const { random, network, servers } = this.#world;
    const { asymmetricChance, giveUpChance, partitionMaxMs } = this.#options;
    const { clientsToo, onlyClientsChance } = this.#options;
    const isOfClients = random.next() < onlyClientsChance;
    const kind = isOfClients ? 1 : random.next();
    const one = this.#victim();
    const other = this.#anyServer();
    const group = new Set<Server>([one]);
    if (kind < 0.3) for (const server of servers) if (random.next() < 0.4) group.add(server);
    const rest = isOfClients ? [] : kind > 0.7 ? [other] : servers;
    const isOneWay = random.next() < asymmetricChance;
    const isGivenUp = random.next() < giveUpChance;
    const ends: (() => void)[] = [];
    for (const inside of group) {
      for (const outside of rest) {
        if (group.has(outside)) continue;
        ends.push(network.block(inside.host, outside.host));
        if (!isOneWay) ends.push(network.block(outside.host, inside.host));
        if (isGivenUp) network.giveUp(outside.host, inside.host);
      }
      if (!isOfClients && random.next() >= clientsToo) continue;
      for (const host of network.hosts((name) => name.startsWith("10.1."))) {
        ends.push(network.block(inside.host, host), network.block(host, inside.host));
      }
    }
    this.#world.note(
      0n,
      "partition around",
      [...group].map(({ sid }) => sid).join(" "),
      "of",
      ends.length,
    );
    this.#later(partitionMaxMs, () => {
      for (const end of ends) end();
      this.#world.note(0n, "partition ends");
    });
  }

  #freeze(): void {
    const victim = this.#victim();
    victim.freeze();
    this.#later(this.#options.freezeMaxMs, () => victim.thaw());
  }

  #slowDown(): void {
    const { disk } = this.#victim();
    disk.slowness = this.#options.slowDiskFactor;
    this.#later(2_000, () => {
      disk.slowness = 1;
    });
  }

  #wipe(): void {
    if (!this.#maySpoil) return;
    const victim = this.#victim();
    this.#spoilt = { server: victim, file: undefined };
    victim.crash(true);
    victim.wipe();
    this.#later(this.#options.downMaxMs, () => victim.start());
  }

  /**
   * Damages a file of a server. The server crashes first, or keeps running and notices the damage
   * only when it reads the file.
   */
  #rot(): void {
    if (!this.#maySpoil) return;
    const victim = this.#victim();
    if (this.#world.random.next() < 0.5) {
      victim.crash(true);
      this.#later(this.#options.downMaxMs, () => victim.start());
    }
    this.#spoilt = { server: victim, file: victim.rot(this.#options.rotTarget ?? "any") };
  }

  #deleteFiles(): void {
    const { random, servers } = this.#world;
    const names = ["", "/log.", "/snapshot.", "/acceptedEpoch", "/currentEpoch", "/volume.json"];
    const prefix = `${dataFolder}version-2${names[randomInt(random, 0, names.length)]}`;
    const stops = random.next() < 0.5;
    for (const server of servers.filter(({ isServing }) => isServing)) {
      this.#world.note(server.sid, `loses ${prefix}*`);
      server.disk.wipe(prefix);
      if (stops) server.stop();
    }
  }

  #skew(): void {
    const victim = this.#victim();
    if (this.#maySpoil && victim.skew()) this.#spoilt = { server: victim, file: undefined };
  }

  /**
   * Whether a disk may be lost or damaged. This may happen to one disk at a time, until its server
   * has the data again; the server has no vote before that. So other servers have everything that
   * was on the disk, and there is no quorum without one of them.
   */
  get #maySpoil(): boolean {
    const { history, options } = this.#world;
    if (options.voters < 3 || history.newestZxid === 0n) return false;
    // A disk that has never had the data is as good as lost.
    if (this.#world.servers.some(({ awaitsFirstData }) => awaitsFirstData)) return false;
    if (this.#spoilt === undefined) return true;
    const { server, file } = this.#spoilt;
    return server.isServing && !server.isSkewed && (file === undefined || !server.needs(file));
  }

  #victim(): Server {
    const { random, servers } = this.#world;
    const leaders = servers.filter(({ isLeading }) => isLeading);
    if (leaders.length === 0 || random.next() >= this.#options.leaderBias) return this.#anyServer();
    return leaders[randomInt(random, 0, leaders.length)]!;
  }

  #anyServer(): Server {
    const { random, servers } = this.#world;
    return servers[randomInt(random, 0, servers.length)]!;
  }
}
