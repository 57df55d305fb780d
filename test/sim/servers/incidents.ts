/**
 * Scripted failures and disturbances of a settled ensemble with the manual's settings. Each states
 * how many elections it may cause, how long writes may pause, and what clients may lose.
 */
import { randomInt } from "../../../src/base/index.ts";
import { Violation } from "../violation.ts";
import type { SimOptions } from "./options.ts";
import type { SimClient } from "./sim-client.ts";
import { createStage, fillDisks, freeze, isolate, lan, manualSettings } from "./stage.ts";
import { saturate, stallDisks, throttle, type Stage } from "./stage.ts";
import type { Server, World } from "./world.ts";

interface Incident {
  readonly begin?: (stage: Stage) => unknown;
  /** @default 0 */
  readonly elections?: number;
  /** By then, all servers but `lost` must serve under a new leader. */
  readonly pauseMsMax?: number;
  /** @default 1 */
  readonly lost?: number;
  /** What it may cost. With `pauseMsMax`, only the lost servers' clients may be disconnected. */
  readonly costs?: "connections" | "sessions";
  readonly options?: Partial<SimOptions>;
}

const wan = { ...lan, delayMinMs: 75, delayMaxMs: 80 };
const failover = { elections: 1, pauseMsMax: 1_500 };
const idle = { requestEveryMs: 60_000, clients: 12, syncLimitTicks: 50, electionTimeoutMs: 1_000 };

const busy = { clients: 12, sessionTimeoutMs: 10_000, outstandingMax: 8, burstMax: 4 };
const long = { ...busy, faultyMs: 22_000 };
const bulk = { ...busy, requestEveryMs: 1e7, preAllocKb: 4_096, txnLogLimitKb: 0 };

function stepDown(server: Server): void {
  server.process?.enter(() => {
    server.replica?.schedule();
    server.replica?.peer.stepDown("Scripted");
  });
}

function expectBy({ world }: Stage, delayMs: number, rule: string, holds: () => boolean): void {
  world.scheduler.after(delayMs, () => {
    if (!holds()) throw new Violation(rule, `not after ${delayMs} ms`);
  });
}

function clientsAt({ clients }: Stage, { host }: Server): SimClient[] {
  return clients.filter(({ serverHost }) => serverHost === host);
}

/** Gives `slow` a backlog of 20 s. The servers `behind` must keep their clients for `syncLimit`. */
function outrun(stage: Stage, slow: Server, behind: readonly Server[]): void {
  const have = (): boolean[] =>
    behind.map((server) => clientsAt(stage, server).some((one) => one.isConnected));
  const before = have().join();
  saturate(stage, [slow], clientsAt(stage, stage.leader)[0]!, { forMs: 20_000 });
  expectBy(stage, 9_500, "a false alarm costs nothing", () => have().join() === before);
  // The first commits arrive in time, so the lag exceeds the limit a little later.
  stage.world.scheduler.after(11_500, () => {
    const readers = behind.flatMap((server) => clientsAt(stage, server));
    for (const one of readers)
      one.process.enter(() => one.read({ kind: "exists", path: "/bulk", watch: false }));
    expectBy(stage, 500, "lag is bounded", () => readers.every((one) => one.pendingCount > 0));
  });
  const isLagging = (): boolean => behind.every(({ isServing }) => isServing);
  expectBy(stage, 15_500, "lag is bounded", () => isLagging() && !have().includes(true));
}

/** Keeps a follower 11 s behind. Watch events reach its client, which so never times out. */
function lagSteadily(stage: Stage): void {
  const { world, leader, others } = stage;
  const writer = clientsAt(stage, leader)[0]!;
  const watcher = clientsAt(stage, others[0]!).find(({ watches }) => !watches.isPersistent)!;
  const paths = Array.from({ length: 300 }, (_, index) => `/watched-${index}`);
  const node = { data: "x".repeat(100_000), isEphemeral: false, isSequential: false };
  throttle(world, [others[0]!], 1_000, 30_000);
  for (const [index, path] of paths.entries()) {
    watcher.process.enter(() => watcher.read({ kind: "exists", path, watch: true }));
    world.scheduler.after(100 * Math.max(1, index - 110), () => {
      writer.process.enter(() => writer.write({ kind: "create", path, ...node }));
    });
  }
}

/** Calls `then` as soon as a server has won the next election. */
function whenElected(stage: Stage, then: (winner: Server) => void): void {
  const winner = stage.world.servers.find(({ isLeading, isServing }) => isLeading && !isServing);
  if (winner === undefined) stage.world.scheduler.after(1, () => whenElected(stage, then));
  else then(winner);
}

const table = {
  "the leader is killed": {
    elections: 1,
    pauseMsMax: 500,
    options: { observers: 0 },
    begin: ({ leader }) => leader.crash(false),
  },
  "the leader loses power": { ...failover, begin: ({ leader }) => leader.crash(true) },
  "an idle leader loses power": {
    ...failover,
    options: { ...idle, clients: 2, observers: 0 },
    begin: ({ leader }) => leader.crash(true),
  },
  "the leader loses power, and all servers have idle clients": {
    ...failover,
    options: idle,
    begin: ({ leader }) => leader.crash(true),
  },
  "the leader freezes": { ...failover, begin: ({ leader }) => leader.freeze() },
  "the leader is partitioned": { ...failover, begin: (stage) => isolate(stage, [stage.leader]) },
  "the leader cannot send": {
    ...failover,
    begin: ({ cut, leader, others }) => cut([leader], others),
  },
  "the leader cannot receive": {
    ...failover,
    begin: ({ cut, leader, others }) => cut(others, [leader]),
  },
  "a server that cannot receive wins the election": {
    elections: 1,
    pauseMsMax: 2_000,
    begin: ({ cut, leader, others }) => {
      cut(others, [leader]);
      stepDown(leader);
    },
  },
  "the leader and a follower of five are partitioned": {
    ...failover,
    lost: 2,
    options: { ...idle, voters: 5, observers: 0 },
    begin: (stage) => isolate(stage, [stage.leader, stage.others[0]!]),
  },
  "each leader stalls for 1.5 s": {
    elections: 1,
    options: { faultyMs: 15_000 },
    begin: ({ world, repeat }) =>
      repeat(1_500, 4_000, () => freeze(world.servers.filter(({ isLeading }) => isLeading))),
  },
  "the leader stalls for 3 s with the timeout off": {
    options: { electionTimeoutMs: 0, sessionTimeoutMs: 10_000 },
    begin: ({ leader, repeat }) => repeat(3_000, 60_000, () => freeze([leader])),
  },
  "all followers stall": {
    begin: ({ others, repeat }) => repeat(1_500, 2_500, () => freeze(others)),
  },
  "all followers stall for longer than a session": {
    costs: "connections",
    options: { faultyMs: 13_000 },
    begin: ({ others, repeat }) => repeat(7_000, 60_000, () => freeze(others)),
  },
  "all servers stall, and the leader wakes last": {
    begin: ({ leader, others, repeat }) => {
      repeat(1_500, 3_000, () => freeze(others));
      repeat(1_800, 3_000, () => freeze([leader]));
    },
  },
  "servers are throttled to half a core": {
    begin: ({ world, repeat }) => {
      for (const server of world.servers)
        repeat(50, 99 + Number(server.sid), () => freeze([server]));
    },
  },
  "full load makes turns and fsyncs slow": {
    options: {
      turnMaxMs: 200,
      disk: { syncMinMs: 20, syncMaxMs: 100 },
      requestEveryMs: 60,
      burstMax: 8,
      outstandingMax: 30,
      sessionTimeoutMs: 10_000,
      faultyMs: 15_000,
    },
  },
  "a follower gets a snapshot on a slow disk": {
    costs: "connections",
    options: { commitLogCount: 1, snapshotSizeFactor: -1 },
    begin: ({ others: [follower], repeat }) =>
      repeat(1_000, 60_000, () => {
        follower!.crash(false);
        follower!.disk.slowness = 100;
        return () => follower!.start();
      }),
  },
  "300 sessions expire at once": {
    options: { clients: 303, requestEveryMs: 2_000 },
    begin: ({ clients }) => {
      for (const client of clients.splice(3)) client.die();
    },
  },
  "round trips take 150 ms": { options: { network: wan, observerMasters: true } },
  // TCP turns a lost packet into a delay of one retransmission timeout.
  "1 % of packets are lost at 150 ms": {
    options: { network: { ...wan, spikeChance: 0.01, spikeMs: 400 }, faultyMs: 20_000 },
  },
  "a follower flaps": {
    begin: (stage) => stage.repeat(1_500, 2_000, () => isolate(stage, [stage.others[0]!])),
  },
  "the only follower left flaps": {
    costs: "connections",
    begin: (stage) => {
      stage.others[1]!.crash(false);
      stage.repeat(1_500, 2_500, () => isolate(stage, [stage.others[0]!]));
    },
  },
  "a follower is partitioned": {
    costs: "connections",
    options: idle,
    begin: (stage) => isolate(stage, [stage.others[0]!]),
  },
  "a follower cannot send": {
    costs: "connections",
    options: idle,
    begin: ({ cut, leader, others }) => cut([others[0]!], [leader]),
  },
  "an observer is partitioned": {
    costs: "connections",
    options: idle,
    begin: (stage) => isolate(stage, stage.others.slice(-1)),
  },
  // Its clients get answers for a while, so by themselves they would give up too late.
  "an observer with busy readers is partitioned": {
    costs: "connections",
    options: { ...idle, requestEveryMs: 200, writeShare: 0, syncShare: 0 },
    begin: (stage) => {
      const observer = stage.others.at(-1)!;
      isolate(stage, [observer]);
      // An expiry is rounded up to a tick, which can hide that they left too late.
      const haveLeft = (): boolean => clientsAt(stage, observer).every((one) => !one.isConnected);
      const leaseMs = 0.8 * stage.world.options.sessionTimeoutMs;
      expectBy(stage, leaseMs, "clients resume in time", haveLeft);
    },
  },
  "an observer and its master are partitioned": {
    costs: "connections",
    options: { ...idle, observerMasters: true },
    begin: (stage) => {
      const masters = stage.others.filter(
        ({ replica }) => [...replica!.peer.learners()].length > 0,
      );
      isolate(stage, [...masters, stage.others.at(-1)!]);
    },
  },
  "the leader pauses under writes": {
    elections: 1,
    options: busy,
    begin: ({ leader, repeat }) => repeat(1_500, 60_000, () => freeze([leader])),
  },
  "the leader pauses for longer than syncLimit": {
    elections: 1,
    options: { ...long, sessionTimeoutMs: 40_000 },
    begin: ({ leader, repeat }) => repeat(12_000, 60_000, () => freeze([leader])),
  },
  "the leader pauses that long during an fsync": {
    elections: 1,
    options: { ...long, sessionTimeoutMs: 40_000 },
    begin: (stage) => {
      const { world, leader, repeat } = stage;
      stallDisks(stage, [leader], 12_120);
      world.scheduler.after(100, () => repeat(12_000, 60_000, () => freeze([leader])));
    },
  },
  "a leader pauses before its first commit": {
    elections: 2,
    options: { ...busy, requestEveryMs: 1e7 },
    begin: (stage) => {
      stepDown(stage.leader);
      whenElected(stage, (winner) =>
        stage.world.scheduler.after(1_000, () => {
          stage.repeat(2_000, 60_000, () => freeze([winner]));
          for (const client of stage.clients)
            client.process.enter(() => client.write({ kind: "delete", path: "/a", version: -1 }));
        }),
      );
    },
  },
  "the leader cannot send for 6 s": {
    elections: 1,
    options: { ...busy, sessionTimeoutMs: 30_000 },
    begin: ({ cut, leader, others, repeat }) => repeat(6_000, 60_000, () => cut([leader], others)),
  },
  "learners rejoin the same leader": {
    options: busy,
    begin: (stage) =>
      stage.repeat(100, 1_000, () => {
        // The requests of the old links are still uncommitted when the learners are back.
        stallDisks(stage, [stage.leader, stage.others[1]!], 600);
        return () => {
          for (const learner of [stage.others[0]!, stage.others[2]!]) stepDown(learner);
        };
      }),
  },
  "the leader pauses while all disks are full": {
    options: { ...busy, requestEveryMs: 1e7 },
    begin: ({ world, leader, repeat }) => {
      repeat(6_000, 60_000, () => fillDisks(world.servers));
      repeat(1_500, 60_000, () => freeze([leader]));
    },
  },
  "the leader pauses while all disks stall": {
    options: busy,
    begin: (stage) => {
      stallDisks(stage, stage.world.servers, 5_000);
      stage.repeat(1_500, 60_000, () => freeze([stage.leader]));
    },
  },
  "the leader pauses while the followers' link is one-way": {
    options: { ...busy, observerMasters: true },
    begin: ({ leader, others, cut, repeat }) => {
      cut([others[0]!], [others[1]!]);
      repeat(2_000, 60_000, () => freeze([leader]));
    },
  },
  "a bulk writer saturates all links": {
    options: { ...bulk, faultyMs: 16_000 },
    begin: (stage) => saturate(stage, stage.world.servers, stage.clients[0]!, { forMs: 10_000 }),
  },
  "a bulk writer saturates all links of 100 Mbit/s": {
    options: { ...bulk, faultyMs: 16_000, observers: 0, preAllocKb: 65_536 },
    // This fills the queues. Above 64 MiB, the leader drops a learner by another rule.
    begin: (stage) =>
      saturate(stage, stage.world.servers, stage.clients[0]!, { forMs: 5_000, bytesPerMs: 12_500 }),
  },
  "a follower's link is too slow for a bulk write": {
    costs: "connections",
    options: { ...bulk, faultyMs: 30_000 },
    begin: (stage) => outrun(stage, stage.others[0]!, [stage.others[0]!]),
  },
  "a follower with a watcher lags steadily, just over syncLimit": {
    costs: "connections",
    options: { ...bulk, faultyMs: 34_000, observers: 0 },
    begin: lagSteadily,
  },
  "an observer's master has such a link": {
    costs: "connections",
    options: { ...bulk, faultyMs: 30_000, observerMasters: true },
    begin: (stage) => {
      const master = stage.others.find(({ replica }) => [...replica!.peer.learners()].length > 0)!;
      outrun(stage, master, [master, stage.others.at(-1)!]);
    },
  },
  "the leader loses power beside an observer without leases": {
    elections: 1,
    costs: "connections",
    options: { ...long, requestEveryMs: 1e7, sessionTimeoutMs: 6_000, hasOldObservers: true },
    begin: ({ leader }) => leader.crash(true),
  },
  "the leader and a client lose power": {
    elections: 1,
    costs: "connections",
    begin: (stage) => {
      const client = stage.clients.pop()!;
      client.die();
      stage.leader.crash(true);
      expectBy(
        stage,
        8_000,
        "silent sessions end",
        () => !stage.world.history.model.hasSession(client.sessionId),
      );
    },
  },
  "a partitioned follower loses power": {
    costs: "sessions",
    options: { ...long, writeShare: 0, syncShare: 0 },
    begin: (stage) => {
      isolate(stage, [stage.others[0]!]);
      stage.world.scheduler.after(6_500, () => stage.others[0]!.crash(true));
    },
  },
  "a follower with pending writes is partitioned": {
    costs: "connections",
    options: { ...long, sessionTimeoutMs: 30_000 },
    begin: (stage) => {
      const held = clientsAt(stage, stage.others[0]!);
      isolate(stage, [stage.others[0]!]);
      expectBy(stage, 10_300, "requests are held no longer than syncLimit", () =>
        held.every(({ steadyForMs }) => steadyForMs < 10_000),
      );
    },
  },
  "the leader loses power, and followers serve observers": {
    ...failover,
    options: { observers: 3, observerMasters: true },
    begin: ({ leader }) => leader.crash(true),
  },
  "the leader and a follower freeze, and followers serve observers": {
    elections: 1,
    lost: 2,
    pauseMsMax: 5_000,
    options: { ...busy, voters: 5, observers: 2, observerMasters: true, sessionTimeoutMs: 20_000 },
    begin: ({ leader, others }) =>
      freeze([leader, others.find(({ replica }) => [...replica!.peer.learners()].length === 0)!]),
  },
  "the winner freezes before its epoch": {
    elections: 1,
    costs: "connections",
    options: busy,
    begin: (stage) => {
      stepDown(stage.leader);
      whenElected(stage, (winner) => {
        stallDisks(stage, [winner], 200);
        stage.world.scheduler.after(150, () => winner.freeze());
        expectBy(stage, 2_000, "writes resume in time", () =>
          stage.world.servers.every((one) => one.isServing || one === winner),
        );
      });
    },
  },
} satisfies Record<string, Incident>;

export type IncidentName = keyof typeof table;
export const incidents: Record<IncidentName, Incident> = table;

export function withIncident(name: IncidentName): SimOptions {
  return {
    ...manualSettings,
    incident: name,
    ...incidents[name].options,
  };
}

/** Begins the incident soon after everybody is served, and checks its outcome. */
export function stageIncident(name: IncidentName, world: World, clients: SimClient[]): void {
  const { scheduler, servers, random, options } = world;
  if (scheduler.nowMs > options.faultyMs / 2) throw new Violation("the ensemble settles", name);
  if (servers.every(({ isServing }) => isServing) && clients.every((one) => one.isConnected)) {
    const delayMs = randomInt(random, 500, 1_500);
    scheduler.after(delayMs, () => play(incidents[name], createStage(world, clients)));
  } else scheduler.after(100, () => stageIncident(name, world, clients));
}

function play({ begin, elections = 0, pauseMsMax, lost = 1, costs }: Incident, stage: Stage): void {
  const { scheduler, servers, history, options, losses } = stage.world;
  const epoch = stage.leader.replica!.peer.currentEpoch;
  const { epochCount } = history;
  losses.reset();
  begin?.(stage);
  const sessions = stage.clients.map(({ sessionId }) => sessionId);
  if (pauseMsMax !== undefined) {
    expectRetained(stage, stage.others.slice(lost - 1));
    scheduler.after(pauseMsMax, () => {
      const late = servers.filter(
        ({ isServing, replica }) => !isServing || replica!.peer.currentEpoch <= epoch,
      );
      if (late.length <= lost) return;
      throw new Violation("writes resume in time", `not at ${late.map(({ sid }) => sid).join()}`);
    });
  }
  scheduler.after(options.faultyMs - scheduler.nowMs - 1, () => {
    const count = history.epochCount - epochCount;
    if (count !== elections) throw new Violation("no needless elections", `${count} happened`);
    const { connections, leases, reloads } = losses.counts;
    if (costs === undefined && pauseMsMax === undefined && connections + leases + reloads > 0)
      throw new Violation("a false alarm costs nothing", JSON.stringify(losses.counts));
    if (costs === "sessions") return;
    const expired = sessions.filter((id) => !history.model.hasSession(id)).length;
    if (expired > 0) throw new Violation("clients resume in time", `${expired} sessions expired`);
  });
}

function expectRetained({ world, clients }: Stage, survivors: readonly Server[]): void {
  const retained = clients.filter((one) => survivors.some(({ host }) => host === one.serverHost));
  const forMs = world.options.sessionTimeoutMs;
  world.scheduler.after(forMs, () => {
    const count = retained.filter(({ steadyForMs }) => steadyForMs < forMs).length;
    if (count > 0) throw new Violation("connections survive a leader change", `${count} did not`);
  });
}
