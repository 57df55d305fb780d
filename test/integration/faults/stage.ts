/**
 * Everything that the faults of a run act on: servers on a network and on disks that can be broken.
 * `fault-table.ts` decides what to do to them.
 */
import { appendFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { enableAdminServers } from "../../support/clients/admin-client.ts";
import { canHaveDiskFaults, diskFaultsIn } from "../../support/disk-faults-library.ts";
import type { DiskFaults } from "../../support/disk-faults-library.ts";
import { formatZooCfg, type ZooCfg } from "../../support/ensemble/member-layout.ts";
import { TestEnsemble, type EnsembleOptions } from "../../support/ensemble/test-ensemble.ts";
import { FAILOVER } from "../../support/ensemble/timing.ts";
import type { Impairment, Network } from "../../support/network/network.ts";
import { Administrator, administratorConfig } from "./administrator.ts";

const DISK_BYTES = 64 * 1024 * 1024;
const POLL_MS = 50;

export interface Stage {
  readonly ensemble: TestEnsemble;
  readonly network: Network;
  readonly administrator: Administrator;
  /** Whether each server has a disk that can be filled. */
  readonly hasDisks: boolean;
  /** Makes the syncs of each server fail or hang. Empty where that is impossible. */
  readonly diskFaults: ReadonlyMap<number, DiskFaults>;
  /** The broken links of each fault that lasts. */
  readonly impairments: Set<readonly Impairment[]>;
  /** The servers that were killed or whose disk was broken, so that their end is expected. */
  readonly mayEnd: Set<number>;
  /** The servers that ended unexpectedly, as sentences. */
  readonly surprises: string[];
}

interface StageOptions extends EnsembleOptions {
  readonly network: Network;
  readonly baseFolder: string;
  readonly hasDisks: boolean;
  /** Returns further settings of one server. They override the stage's own. */
  readonly settingsOf?: (id: number) => ZooCfg;
}

/** Starts `count` servers and returns at once. Their data goes below `baseFolder`. */
export async function setStage(
  count: number,
  { hasDisks, settingsOf, ...place }: StageOptions,
): Promise<Stage> {
  const { network } = place;
  const config = {
    // Members can be changed only if one list of them is right for all servers.
    reconfigEnabled: network.isUniform,
    ...administratorConfig,
    preAllocSize: 64,
    // The servers write snapshots and new logs all the time.
    snapCount: 500,
    "autopurge.snapRetainCount": 3,
    "autopurge.purgeInterval": 1,
  };
  const diskFaults = new Map<number, DiskFaults>();
  const ensemble = await TestEnsemble.layOut(
    count,
    { ...FAILOVER, ...config },
    {
      ...place,
      ...(hasDisks ? { disk: { bytes: DISK_BYTES } } : {}),
      envOf: (id) => diskFaults.get(id)?.env ?? {},
    },
  );
  await enableAdminServers(ensemble);
  for (const { id, zooCfgPath } of ensemble.members) {
    appendFileSync(zooCfgPath, formatZooCfg(settingsOf?.(id) ?? {}));
  }
  if (canHaveDiskFaults()) {
    for (const { id, folder } of ensemble.members) diskFaults.set(id, diskFaultsIn(folder));
  }
  for (const id of ensemble.ids) await ensemble.startServer(id);
  const state = { impairments: new Set<Impairment[]>(), mayEnd: new Set<number>(), surprises: [] };
  const administrator = new Administrator(ensemble);
  return { ensemble, network, administrator, hasDisks, diskFaults, ...state };
}

/** Runs `work`, and restarts servers that end before or during it: a broken disk takes time. */
export async function keepStarted(
  { ensemble, mayEnd, surprises }: Stage,
  work: () => Promise<void>,
): Promise<void> {
  let isOver = false;
  const done = work().finally(() => (isOver = true));
  const restart = async (): Promise<void> => {
    while (!isOver) {
      for (const id of ensemble.ids) {
        if (ensemble.isRunning(id)) continue;
        const end = await ensemble.process(id).exited;
        if (!mayEnd.delete(id)) surprises.push(`Server ${id} ended by itself: ${end}`);
        await ensemble.startServer(id);
      }
      await sleep(POLL_MS);
    }
  };
  await Promise.all([done, restart()]);
}

/** Waits until all serve as voters, also across restarts. @throws Error with those that do not. */
export async function whenVoting(ensemble: TestEnsemble, timeoutMs: number): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs;
  for (;;) {
    const modes = await Promise.all(ensemble.ids.map((id) => ensemble.mode(id)));
    const missing = ensemble.ids.filter(
      (_, at) => !["leader", "follower"].includes(modes[at] ?? ""),
    );
    if (missing.length === 0) return;
    if (performance.now() > deadlineMs) {
      const ended = missing.map((id) => ensemble.process(id)).filter((one) => one.hasExited());
      const ends = await Promise.all(
        ended.map(async (one) => `; ${one.name}: ${await one.exited}`),
      );
      const problem = `Server ${missing.join(", ")} is no serving voter after ${timeoutMs} ms`;
      throw new Error(problem + ends.join(""));
    }
    await sleep(POLL_MS);
  }
}
