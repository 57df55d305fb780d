/** A settled ensemble with the manual's settings, and scripted faults for it. */
import { optionsOf, withoutFaults, type SimOptions } from "./options.ts";
import type { SimClient } from "./sim-client.ts";
import type { Server, World } from "./world.ts";

export const lan = { delayMinMs: 0, delayMaxMs: 2, spikeChance: 0, spikeMs: 0 };

export const manualSettings: SimOptions = {
  ...withoutFaults(optionsOf(1)),
  isFaultless: false,
  voters: 3,
  observers: 1,
  observerMasters: false,
  tickMs: 2_000,
  initLimitTicks: 10,
  syncLimitTicks: 5,
  electionTimeoutMs: undefined,
  faultyMs: 12_000,
  healMaxMs: 8_000,
  network: lan,
  disk: { syncMinMs: 1, syncMaxMs: 3 },
  turnMaxMs: 1,
  clockDrift: 0.01,
  snapCount: 100_000,
  commitLogCount: 500,
  clients: 6,
  clientEndEveryMs: 0,
  requestEveryMs: 60,
  writeShare: 0.8,
  burstMax: 1,
};

export interface Stage {
  readonly world: World;
  readonly clients: SimClient[];
  readonly leader: Server;
  /** In ascending order, observers last. */
  readonly others: readonly Server[];
  /** Drops packets in one direction, until the returned function is called. */
  readonly cut: (from: readonly Server[], to: readonly Server[]) => () => void;
  /** Repeats a fault, which returns the function that ends it. */
  readonly repeat: (forMs: number, everyMs: number, fault: () => () => void) => void;
}

export function freeze(servers: readonly Server[]): () => void {
  for (const server of servers) server.freeze();
  return () => {
    for (const server of servers) server.thaw();
  };
}

export function isolate({ world, cut }: Stage, group: readonly Server[]): () => void {
  const rest = world.servers.filter((server) => !group.includes(server));
  const ends = [cut(group, rest), cut(rest, group)];
  return () => {
    for (const end of ends) end();
  };
}

export function createStage(world: World, clients: SimClient[]): Stage {
  const { servers, network, scheduler, options } = world;
  const repeat: Stage["repeat"] = (forMs, everyMs, fault) => {
    if (scheduler.nowMs + forMs >= options.faultyMs) return;
    scheduler.after(forMs, fault());
    scheduler.after(everyMs, () => repeat(forMs, everyMs, fault));
  };
  const cut: Stage["cut"] = (from, to) => {
    const ends = from.flatMap((one) => to.map((other) => network.block(one.host, other.host)));
    return () => {
      for (const end of ends) end();
    };
  };
  const leader = servers.find(({ isLeading }) => isLeading)!;
  return { world, clients, leader, others: servers.filter((one) => one !== leader), cut, repeat };
}

export function fillDisks(servers: readonly Server[]): () => void {
  let isFull = true;
  for (const server of servers)
    server.intercept((kind) => (isFull && kind === "change" ? "ENOSPC" : undefined));
  return () => {
    isFull = false;
  };
}

export function stallDisks({ world }: Stage, servers: readonly Server[], forMs: number): void {
  for (const { disk } of servers) disk.stalledUntilMs = world.scheduler.nowMs + forMs;
}

/** Slows the quorum links of `servers` down, and lets `writer` fill them for so long. */
export function saturate(
  { world }: Stage,
  servers: readonly Server[],
  writer: SimClient,
  { forMs, bytesPerMs = 1_000 }: { readonly forMs: number; readonly bytesPerMs?: number },
): void {
  const writeBytes = 50 * bytesPerMs;
  throttle(world, servers, bytesPerMs, forMs);
  const [path, data] = ["/bulk", "x".repeat(writeBytes)];
  writer.process.enter(() => {
    writer.write({ kind: "create", path, data: "", isEphemeral: false, isSequential: false });
    for (let left = forMs * bytesPerMs; left > 0; left -= writeBytes)
      writer.write({ kind: "set", path, data, version: -1 });
  });
}

/** Limits the bandwidth of the quorum links of `servers`. */
export function throttle(
  world: World,
  servers: readonly Server[],
  bytesPerMs: number,
  forMs: number,
): void {
  world.network.bytesPerMs = (...ends) =>
    ends.some(({ port }) => port === 2888 || port === 2889) &&
    ends.some((end) => servers.some(({ host }) => host === end.host))
      ? bytesPerMs
      : Infinity;
  world.scheduler.after(forMs, () => (world.network.bytesPerMs = () => Infinity));
}
