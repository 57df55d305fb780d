/**
 * Measures what the distance between data centres costs: the latency at each server of the layouts
 * in `docs/operate/data-centres.md`, and the speed of a mirror whose source or target is far away.
 */
import { connect, type EnsembleClient } from "../src/client/index.ts";
import { Mirror, MirrorStatus, PathFilter } from "../src/subtree/mirror/index.ts";
import { systemTimers } from "../src/system/timers.ts";
import { DISTANCE_MS, siteLayouts, withSites } from "../test/integration/support/sites.ts";
import { SlowLink } from "../test/integration/support/slow-link.ts";
import { TestEnsemble } from "../test/support/ensemble/test-ensemble.ts";
import { eventually } from "../test/support/eventually.ts";

const SAMPLES = 21;
const NODES = 20_000;
const NODES_AT_ONCE = 500;
const VALUE = "x".repeat(100);

function clientOf(port: number): Promise<EnsembleClient> {
  return connect(`127.0.0.1:${port}`, { followMembers: false, renewSession: false });
}

async function medianMs(task: (sample: number) => Promise<unknown>): Promise<string> {
  const times: number[] = [];
  for (let sample = 0; sample < SAMPLES; sample++) {
    const startMs = performance.now();
    await task(sample);
    times.push(performance.now() - startMs);
  }
  return `${times.sort((a, b) => a - b)[SAMPLES >> 1]!.toFixed(1)} ms`;
}

async function measureServers(ensemble: TestEnsemble): Promise<void> {
  const leader = await ensemble.whenLed();
  for (const id of ensemble.ids) {
    await using client = await clientOf(ensemble.clientPort(id));
    const read = await medianMs(() => client.getData("/"));
    const write = await medianMs(() => client.setData("/", VALUE));
    const sync = await medianMs(() => client.sync());
    console.log(
      `  ${id === leader ? "leader" : "server"} ${id}: read ${read}, write ${write}, sync ${sync}`,
    );
  }
}

/** One server holds both subtrees. The mirror reaches one of them through the link. */
async function measureMirror(port: number, far: "source" | "target"): Promise<void> {
  await using client = await clientOf(port);
  await client.create("/source");
  for (let first = 0; first < NODES; first += NODES_AT_ONCE) {
    const paths = Array.from({ length: NODES_AT_ONCE }, (_, at) => `/source/${first + at}`);
    await client.multi(paths.map((path) => ({ type: "create", path, data: VALUE })));
  }
  const link = await SlowLink.distant(port, DISTANCE_MS);
  const end = (name: string) => ({
    root: `/${name}`,
    connect: () => clientOf(name === far ? link.port : port),
  });
  const ends = { source: end("source"), target: end("target"), filter: new PathFilter([], []) };
  const rules = { acl: null, rescanMs: 60_000, isOnce: false, acceptsSource: false };
  const status = new MirrorStatus("bench", systemTimers, () => undefined);
  const stop = new AbortController();
  const startMs = performance.now();
  const running = new Mirror({ ...ends, ...rules, onConflict: "keep" }, status).run(stop.signal);
  await eventually("the first copy", () => status.report().phase === "following", 300_000);
  const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
  const change = await medianMs(async (sample) => {
    const arrival = Promise.withResolvers();
    await client.getData(`/target/${sample}`, { watch: arrival.resolve });
    await Promise.all([client.setData(`/source/${sample}`, "new"), arrival.promise]);
  });
  console.log(`mirror, far ${far}: ${NODES} nodes in ${seconds} s, a change in ${change}`);
  stop.abort();
  await running;
  link.close();
}

for (const [name, layout] of Object.entries(siteLayouts)) {
  console.log(`${name}: sites ${JSON.stringify(layout.sites)}, ${DISTANCE_MS} ms each way`);
  await withSites(layout, measureServers);
}
for (const far of ["source", "target"] as const) {
  const ensemble = await TestEnsemble.start(1);
  await measureMirror(ensemble.clientPort(1), far).finally(() => ensemble.dispose());
}
