/**
 * Plays one cell of the fault matrix. Each server has clients with 10 s and 30 s sessions. Their
 * placement and the phases of their pings depend only on the seed, so that two runs are comparable.
 */
import { randomInt, seededRandom } from "../../../../src/base/index.ts";
import { Violation } from "../../violation.ts";
import type { SimOptions } from "../options.ts";
import { createStage, fillDisks, freeze, manualSettings } from "../stage.ts";
import { saturate, stallDisks, type Stage } from "../stage.ts";
import type { Workload } from "../workload.ts";
import type { Server, World } from "../world.ts";
import type { Cell } from "./cells.ts";

const CLIENTS_AT_MS = 2_000;
const FAULT_AT_MS = 5_500;
/** Each client pings within this time, and so notices a dead connection. */
const AFTERMATH_MS = 10_500;

/** A leader whose disk stalls steps down after `syncLimit`, with or without election timeout. */
const STEP_DOWN_AT_MS = FAULT_AT_MS + 10_000;

/** Even seeds have `observerMasterPort`. */
export function withCell(cell: Cell, seed: number, electionTimeoutMs?: 0): SimOptions {
  return {
    ...manualSettings,
    cell,
    electionTimeoutMs,
    voters: cell.voters,
    observerMasters: seed % 2 === 0,
    faultyMs: FAULT_AT_MS + cell.lengthMs + AFTERMATH_MS,
    // Without the election timeout, a healed ensemble may wait for `initLimit`.
    healMaxMs: electionTimeoutMs === 0 ? 60_000 : manualSettings.healMaxMs,
    clients: 0,
    sessionTimeoutMs: 20_000,
    requestEveryMs: 150,
    writeShare: 1,
    // Otherwise the order of a client's servers would decide whether its session survives.
    connectTimeoutMs: 1_000,
    outstandingMax: 1,
    // Preallocated space would delay a full disk by a random time.
    preAllocKb: cell.fault === "full-disk" ? 1 : 512,
    // As with a large tree. A tiny one is replaced whenever that is cheaper than sending the log.
    snapshotSizeFactor: 0,
    txnLogLimitKb: 0,
  };
}

export function stageCell(cell: Cell, seed: number, world: World, workload: Workload): void {
  const { scheduler, servers, losses } = world;
  const random = seededRandom(seed);
  scheduler.after(CLIENTS_AT_MS, () => {
    for (const timeoutMs of [10_000, 30_000]) {
      for (const isIdle of [cell.load === "idle", true]) {
        // A client that gives up just as the fault ends would make the count a matter of chance.
        const pingAtMs = FAULT_AT_MS - [300, 1_500, 2_800][randomInt(random, 0, 3)]!;
        for (const serverIndex of servers.keys()) {
          const client = workload.addClient({ serverIndex, timeoutMs }, isIdle);
          client.process.later(pingAtMs - CLIENTS_AT_MS, () => client.ping());
        }
      }
    }
  });
  if (cell.fault === "disk-stall" && cell.victim === "leader") {
    // Whether a request is in flight at that instant would be a matter of chance.
    scheduler.after(STEP_DOWN_AT_MS - 50, () => (workload.isPaused = true));
    scheduler.after(STEP_DOWN_AT_MS + 250, () => (workload.isPaused = false));
  }
  scheduler.after(FAULT_AT_MS, () => {
    const isPlaced = workload.clients.every(
      ({ serverHost }, index) => serverHost === servers[index % servers.length]!.host,
    );
    if (!isPlaced) throw new Violation("the ensemble settles", "a client is at another server");
    losses.reset();
    world.note(0n, "the fault begins");
    const stage = createStage(world, workload.clients);
    for (const end of begin(cell, stage, victimsOf(cell, stage)))
      scheduler.after(cell.lengthMs, end);
  });
}

function victimsOf({ victim }: Cell, { leader, others }: Stage): readonly Server[] {
  const master = others.find(({ replica }) => [...replica!.peer.learners()].length > 0);
  const follower = master ?? others[0]!;
  return {
    leader: [leader],
    follower: [follower],
    observer: others.slice(-1),
    all: [leader, ...others],
  }[victim];
}

/** Begins the fault, and returns the functions that end it. */
function begin(
  { fault, lengthMs }: Cell,
  stage: Stage,
  victims: readonly Server[],
): (() => void)[] {
  const { world, cut, clients } = stage;
  // Between two victims, a one-way fault also leaves one direction open.
  const peersOf = (index: number): Server[] =>
    world.servers.filter((one) => !victims.slice(0, index + 1).includes(one));
  const cutOutput = (): (() => void)[] => victims.map((one, index) => cut([one], peersOf(index)));
  const cutInput = (): (() => void)[] => victims.map((one, index) => cut(peersOf(index), [one]));
  switch (fault) {
    case "pause":
      return [freeze(victims)];
    case "partition":
      return [...cutOutput(), ...cutInput()];
    case "cannot-send":
      return cutOutput();
    case "cannot-receive":
      return cutInput();
    case "full-disk":
      return [fillDisks(victims)];
    case "disk-stall":
      stallDisks(stage, victims, lengthMs);
      return [];
    case "saturated-link":
      saturate(
        stage,
        victims,
        clients.findLast((one) => one.serverHost === victims[0]!.host)!,
        { forMs: lengthMs },
      );
      return [];
    case "power-loss":
      for (const victim of victims) victim.crash(true);
      return victims.map((victim) => () => victim.start());
  }
}
