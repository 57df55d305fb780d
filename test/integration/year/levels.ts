/** The figures that must stay level while servers age, and the rule that says so. */
import { readdirSync, statSync } from "node:fs";
import path from "node:path";
import { askAdmin } from "../../support/clients/admin-client.ts";
import type { TestEnsemble } from "../../support/ensemble/test-ensemble.ts";
import type { ServerProcess } from "../../support/processes/server-process.ts";
import { settledMemory } from "../support/memory-of.ts";
import { ELDER } from "./upheavals.ts";

/** A figure may rise by `slack`, and by `share` of its early value. */
const RISES = {
  // The past ACLs grow by 1 MiB, and are then halved.
  "objects KiB": { slack: 2048, share: 0 },
  "buffers KiB": { slack: 8192, share: 0 },
  "resident MiB": { slack: 32, share: 0 },
  descriptors: { slack: 4, share: 0 },
  // The logs grow and shrink between two snapshots.
  "disk MiB": { slack: 16, share: 0.5 },
  files: { slack: 10, share: 0 },
  // The series of up to 100 namespaces come and go.
  "metrics KiB": { slack: 20, share: 0 },
  "longest turn ms": { slack: 100, share: 1 },
  "archiver objects KiB": { slack: 2048, share: 0 },
  "archiver resident MiB": { slack: 32, share: 0 },
  "archiver descriptors": { slack: 4, share: 0 },
};

export type Levels = Record<keyof typeof RISES, number>;
const LEVEL_NAMES = Object.keys(RISES) as (keyof Levels)[];

/** Measures the elder and the archiver at rest. For the disk, it takes the fullest of all servers. */
export async function measure(
  ensemble: TestEnsemble,
  archiver: ServerProcess,
  metricsPort: number,
): Promise<Levels> {
  const elder = ensemble.process(ELDER);
  const scrape = async (): Promise<string> =>
    (await askAdmin(metricsPort, "/metrics", { host: elder.host })).body.toString();
  const metrics = await scrape();
  const [own, archivers] = await Promise.all([settledMemory(elder), settledMemory(archiver)]);
  // The longest turn counts from the last scrape, and must not be one of these collections.
  await scrape();
  const disks = ensemble.members.map(({ folder }) => sizesIn(folder));
  const turnS = Number(/^nodejs_eventloop_lag_max_seconds (\S+)/mu.exec(metrics)?.[1]);
  return {
    "objects KiB": own.objectBytes / 1024,
    "buffers KiB": own.bufferBytes / 1024,
    "resident MiB": own.residentBytes / 2 ** 20,
    descriptors: descriptorsOf(elder),
    "disk MiB": Math.max(...disks.map((sizes) => sizes.reduce((a, b) => a + b))) / 2 ** 20,
    files: Math.max(...disks.map((sizes) => sizes.length)),
    "metrics KiB": metrics.length / 1024,
    "longest turn ms": turnS * 1000,
    "archiver objects KiB": archivers.objectBytes / 1024,
    "archiver resident MiB": archivers.residentBytes / 2 ** 20,
    "archiver descriptors": descriptorsOf(archiver),
  };
}

/** Compares the medians of the second and the last quarter. The first one is the warm-up. */
export function findRises(months: readonly Levels[]): string[] {
  return LEVEL_NAMES.flatMap((name) => {
    const medianOf = (quarter: readonly Levels[]): number =>
      quarter.map((month) => month[name]).sort((one, other) => one - other)[1]!;
    const [early, late] = [medianOf(months.slice(3, 6)), medianOf(months.slice(9, 12))];
    const { slack, share } = RISES[name];
    if (late <= early * (1 + share) + slack) return [];
    return [`Not level: ${name} rose from ${early.toFixed(0)} to ${late.toFixed(0)}`];
  });
}

function descriptorsOf({ pid }: ServerProcess): number {
  return readdirSync(`/proc/${pid}/fd`).length;
}

/** Leaves out the server's output, and the lists of members, of which it keeps all as ZooKeeper does. */
function sizesIn(folder: string): number[] {
  return readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((name) => !name.endsWith(".log") && !name.startsWith("zoo.cfg.dynamic."))
    .map((name) => statSync(path.join(folder, name), { throwIfNoEntry: false })?.size ?? 0);
}
