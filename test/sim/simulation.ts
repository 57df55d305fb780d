/**
 * Runs one simulation. Builds the cluster that the seed defines, and lets clients write while
 * faults happen and checkers watch safety. Then heals all faults, and requires that the cluster
 * converges to one history and commits another write. A run depends only on its seed and options.
 */
import { seededRandom, type Random } from "../../src/base/index.ts";
import { bitCount, defaultTiming, majorityRule } from "../../src/zab/index.ts";
import type { PeerOptions, QuorumRule } from "../../src/zab/index.ts";
import { isSame, labelled } from "./chain.ts";
import { Checkers } from "./checkers/checkers.ts";
import { ElectionChannels } from "./election-channels.ts";
import { Faults } from "./faults.ts";
import { Network } from "./network.ts";
import { optionsOf, type Mutation, type SimOptions } from "./options.ts";
import { Scheduler } from "./scheduler.ts";
import { SimServer } from "./sim-server.ts";
import { Streams } from "./streams.ts";
import { Trace, type Print } from "./trace.ts";
import { Violation } from "./violation.ts";
import { Workload } from "./workload.ts";
import type { Server, World } from "./world.ts";

export interface RunRequest {
  readonly seed: number;
  readonly mutation?: Mutation | undefined;
  /** Whether to check only what clients can see, not the contents of the disks. */
  readonly isBlackBox?: boolean;
  /** Replaces options that were drawn from the seed. */
  readonly override?: Partial<SimOptions>;
  /** Receives the trace line by line. */
  readonly print?: Print | undefined;
}

export interface RunResult {
  /** The same for every run of the same request. */
  readonly traceHash: number;
  readonly committed: number;
  readonly epochs: number;
  readonly actions: number;
  /** Virtual time from the end of the faults to convergence. */
  readonly healedAfterMs: number;
}

/**
 * Runs one simulation to its end.
 *
 * @throws SimulationFailure when a checker finds a broken promise, or the core itself throws.
 */
export function runSimulation(request: RunRequest): RunResult {
  const options = { ...optionsOf(request.seed, request.mutation), ...request.override };
  try {
    return new Simulation(request, options).run();
  } catch (error) {
    throw new SimulationFailure(request, options, error);
  }
}

/** How many times the healing time is granted while disks still have queued writes. */
const HEAL_TURNS_MAX = 4;

/** Why a run failed, and how to repeat it. */
export class SimulationFailure extends Error {
  override readonly name = "SimulationFailure";
  /** The violated rule, or undefined if the core itself threw. */
  readonly rule: string | undefined;

  constructor({ seed, mutation }: RunRequest, options: SimOptions, cause: unknown) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    const flags = mutation === undefined ? "" : ` --mutation ${mutation}`;
    const repeat = `node test/sim/main.ts --seed ${seed}${flags} --verbose`;
    super(`Seed ${seed}: ${reason}\n  repeat: ${repeat}\n  options: ${JSON.stringify(options)}`, {
      cause,
    });
    this.rule = cause instanceof Violation ? cause.rule : undefined;
  }
}

class Simulation {
  readonly #world: World;
  readonly #workload: Workload;
  readonly #faults: Faults;

  constructor({ seed, isBlackBox, print }: RunRequest, options: SimOptions) {
    const scheduler = new Scheduler();
    const random = seededRandom(seed);
    const network = new Network(random, options);
    const peerOptions = peerOptionsOf(options, random);
    const { voters, observers } = peerOptions.membership;
    const servers: SimServer[] = [];
    const bySid = new Map<bigint, SimServer>();
    const disksOfVoters = (): ReturnType<typeof labelled>[] =>
      servers.slice(0, options.voters).map(({ disk }) => labelled(disk.content.tip));
    this.#world = {
      options,
      peerOptions,
      scheduler,
      random,
      network,
      streams: new Streams(scheduler, random, network),
      elections: new ElectionChannels(scheduler, random, network, (from, to, message) =>
        bySid.get(to)?.notify(from, message),
      ),
      checkers: new Checkers(isBlackBox === true ? undefined : disksOfVoters),
      trace: new Trace(() => scheduler.nowMs, print),
      servers,
      sids: [...voters, ...observers],
      server: (sid) => bySid.get(sid),
    };
    for (const sid of this.#world.sids) {
      const server = new SimServer(sid, this.#world);
      servers.push(server);
      bySid.set(sid, server);
    }
    this.#workload = new Workload(this.#world);
    this.#faults = new Faults(this.#world);
  }

  run(): RunResult {
    const { scheduler, options, servers, checkers, trace } = this.#world;
    for (const server of servers) server.start();
    this.#workload.start();
    this.#faults.start();
    scheduler.run(options.faultyMs);
    this.#faults.heal();
    this.#workload.stop();
    trace.note(scheduler.nowMs, 0n, "healed");
    this.#converge();
    // A healthy ensemble commits a new write.
    const before = checkers.committed.count;
    this.#workload.write(0);
    scheduler.run(scheduler.nowMs + options.healMaxMs, () => {
      return checkers.committed.count > before && this.#isConverged();
    });
    if (checkers.committed.count === before || !this.#isConverged()) this.#failToConverge();
    this.#awaitAnswers();
    return {
      traceHash: trace.hash,
      committed: checkers.committed.count,
      epochs: checkers.epochCount,
      actions: scheduler.actionCount,
      healedAfterMs: scheduler.nowMs - options.faultyMs,
    };
  }

  #awaitAnswers(): void {
    const { scheduler, options, servers } = this.#world;
    const owing = (): Server | undefined => servers.find(({ owedCount }) => owedCount > 0);
    scheduler.run(scheduler.nowMs + options.healMaxMs, () => owing() === undefined);
    const server = owing();
    if (server === undefined) return;
    const text = `server ${server.sid} still owes ${server.owedCount} answers`;
    throw new Violation("every request is answered", text);
  }

  /** Waits for convergence. While a slow disk still writes, grants the healing time again. */
  #converge(): void {
    const { scheduler, options, servers } = this.#world;
    for (let turn = 0; turn < HEAL_TURNS_MAX; turn++) {
      scheduler.run(scheduler.nowMs + options.healMaxMs, () => this.#isConverged());
      if (this.#isConverged()) return;
      if (!servers.some(({ disk }) => disk.isBusy)) break;
    }
    this.#failToConverge();
  }

  /**
   * Returns whether every server serves, in one epoch, and has exactly the committed history. A
   * late acknowledgement can put a replaced leader into service for a moment.
   */
  #isConverged(): boolean {
    const { servers, checkers } = this.#world;
    const { committed } = checkers;
    const epoch = servers[0]?.peer?.currentEpoch;
    return servers.every(({ peer, state }) => {
      const isServing = peer?.isServing === true && peer.currentEpoch === epoch;
      return isServing && isSame(labelled(state), committed);
    });
  }

  #failToConverge(): never {
    const { servers, options } = this.#world;
    const states = servers.map(({ sid, peer, state }) => {
      const service = peer?.isServing === true ? "serving" : "not serving";
      return `server ${sid} ${peer?.role ?? "down"}, ${service}, at ${state.label.toString(16)}`;
    });
    const text = `${options.healMaxMs} ms after the last fault: ${states.join("; ")}`;
    throw new Violation("a healed ensemble serves", text);
  }
}

function peerOptionsOf(options: SimOptions, random: Random): World["peerOptions"] {
  const sids = Array.from({ length: options.voters + options.observers }, (_, index) =>
    BigInt(index + 1),
  );
  const { mutation } = options;
  const rule = mutation === undefined ? undefined : mutatedRules[mutation];
  const peerOptions: Omit<PeerOptions, "sid" | "logger" | "disk"> = {
    membership: {
      voters: sids.slice(0, options.voters),
      observers: sids.slice(options.voters),
      version: 0n,
      text: "",
    },
    timing: {
      ...defaultTiming,
      tickMs: options.tickMs,
      initLimitTicks: options.initLimitTicks,
      syncLimitTicks: options.syncLimitTicks,
      finalizeWaitMs: options.finalizeWaitMs,
      rebroadcastMaxMs: options.rebroadcastMaxMs,
    },
    // So small that longer DIFFs from memory are streamed too.
    learnerLimits: { queuedBytesMax: 4000, snapshotsMax: 10, diffsMax: 100 },
    historyLimits: { entriesMax: options.historyEntriesMax, bytesMax: 1 << 20 },
    counterMax: options.counterMax,
    observers: {
      hasMasters: options.observerMasters,
      reconnectDelayMs: options.observerPauseMs,
      electionDelayMs: options.observerPauseMs,
      random,
    },
  };
  return rule === undefined ? peerOptions : { ...peerOptions, quorumRule: rule };
}

const mutatedRules: Partial<Record<Mutation, QuorumRule>> = {
  "double-vote": {
    isQuorum: (mask, voterCount) => (bitCount(mask) + (mask & 1)) * 2 > voterCount,
  },
  "early-commit": {
    isQuorum: (mask, voterCount, question) =>
      question === "commit" ? mask !== 0 : majorityRule.isQuorum(mask, voterCount, question),
  },
  "unconfirmed-sync": {
    isQuorum: (mask, voterCount, question) =>
      question === "sync" || majorityRule.isQuorum(mask, voterCount, question),
  },
};
