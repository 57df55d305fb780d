/** A mirror converges under random changes, lost connections, lost sessions and lost leaders. */
import { expect, onTestFinished, test, vi } from "vitest";
import { randomInt, seededRandom } from "../../src/base/index.ts";
import { ZkError, type EnsembleClient } from "../../src/client/index.ts";
import { formatHex } from "../../src/wire/index.ts";
import { DEADLINE_MS } from "../support/deadline.ts";
import { FAILOVER } from "../support/ensemble/timing.ts";
import { Cable } from "./support/cable.ts";
import { CommandRun } from "./support/command-run.ts";
import { Site, mirrorOnce, soon, startMirror } from "./support/mirror-site.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";

const random = seededRandom(1);

/** Creates, changes and deletes nodes of a small tree. Many of the requests fail by design. */
async function churn({ client }: Site, rounds: number): Promise<void> {
  const change = async (): Promise<unknown> => {
    const names = Array.from({ length: 1 + randomInt(random, 0, 4) }, () =>
      randomInt(random, 0, 2),
    );
    const [path, dice] = [`/app/${names.join("/")}`, randomInt(random, 0, 1000)];
    if (dice < 400) return client.create(path, String(dice));
    return dice < 900 ? client.delete(path) : client.setData(path, String(dice));
  };
  const tolerate = (error: unknown): void => expect(error).toBeInstanceOf(ZkError);
  for (let round = 0; round < rounds; round++) {
    await Promise.all(Array.from({ length: 40 }, () => change().catch(tolerate)));
  }
}

async function expectEqual(mirror: ReturnType<typeof startMirror>, east: Site, west: Site) {
  const wanted = await vi.waitFor(() => east.nodes(), DEADLINE_MS);
  await mirror.caughtUp();
  expect(await vi.waitFor(() => west.nodes(), DEADLINE_MS)).toEqual(wanted);
  expect(mirror.events.filter(({ event }) => event === "problem")).toEqual([]);
}

test("the copy is equal whenever the lag claims it, and no receipt is left over", async () => {
  const [east, west] = [await Site.start({ "/app": "" }), await Site.start()];
  const mirror = startMirror(east, west);
  for (let round = 0; round < 8; round++) {
    await churn(east, 20);
    await expectEqual(mirror, east, west);
  }
  expect(mirror.status.counts.deleted).toBeGreaterThan(0);
  const foldersAndRoot = 65;
  expect(await west.client.countDescendants("/ensemble-mirror/%2Fapp/receipts")).toBe(
    foldersAndRoot + (await west.client.countDescendants("/app")),
  );
});

test("many reads are under way together, so that distance costs few round trips", async () => {
  const [east, west] = [await Site.start({ "/app": "" }), await Site.start()];
  await east.client.multi(
    Array.from({ length: 300 }, (_, at) => ({ type: "create", path: `/app/${at}` })),
  );
  const client = await east.end().connect();
  const getData = client.getData.bind(client);
  let [open, most] = [0, 0];
  client.getData = (path) => {
    most = Math.max(most, ++open);
    return getData(path).finally(() => open--);
  };
  await mirrorOnce(east, west, { source: { root: "/app", connect: async () => client } });
  expect(most).toBeGreaterThan(200);
  expect(await west.nodes()).toEqual(await east.nodes());
});

test.each(["source", "target"] as const)(
  "the %s is cut off, then its session expires",
  async (name) => {
    const [east, west] = [await Site.start({ "/app/old/leaf": "" }), await Site.start()];
    const site = name === "source" ? east : west;
    const transport = new Cable();
    const end = site.end("/app", { transport, sessionTimeoutMs: 2000 });
    let client!: EnsembleClient;
    const connect = async () => (client = await end.connect());
    const mirror = startMirror(east, west, { [name]: { ...end, connect } });
    await mirror.reaches("following");
    await churn(east, 5);
    transport.pullOut();
    await churn(east, 5);
    transport.plugIn();
    await expectEqual(mirror, east, west);

    const witness = await vi.waitFor(
      () => client.create("/session-", "", { mode: "ephemeralSequential" }),
      DEADLINE_MS,
    );
    await churn(east, 5);
    transport.pullOut();
    await east.client.transaction().delete("/app/old/leaf").delete("/app/old").commit();
    await soon(() => site.client.exists(witness)).toBeNull();
    await soon(() => mirror.status.report().lagSeconds ?? Infinity).toBeGreaterThan(1);
    expect(mirror.status.findProblems()).toHaveLength(1);
    transport.plugIn();
    await expectEqual(mirror, east, west);
  },
);

test("the leader dies in an ensemble that is one mirror's target and another's source", async () => {
  const ensemble = await TestEnsemble.start(3, FAILOVER);
  onTestFinished(() => ensemble.dispose());
  const [east, west] = [await Site.start({ "/app": "" }), await Site.start()];
  const middle = await Site.at(ensemble.connectString());
  const first = startMirror(east, middle);
  await first.reaches("following");
  const second = startMirror(middle, west);
  await second.reaches("following");
  const leader = await ensemble.whenLed();
  await churn(east, 10);
  await Promise.all([ensemble.kill(leader), churn(east, 50)]);
  await expectEqual(first, east, middle);
  await expectEqual(second, east, west);
});

test("a restore of the source does not roll the target back, and a restart is none", async () => {
  const ensemble = await TestEnsemble.start(1);
  onTestFinished(() => ensemble.dispose());
  const [east, west] = [await Site.at(ensemble.connectString()), await Site.start()];
  const restart = async (): Promise<void> => {
    await ensemble.stop();
    await ensemble.start("ensemble");
  };
  await east.create({ "/app/old": "1" });
  const point = formatHex(east.client.lastZxidSeen);
  await east.create({ "/app/new": "2" });
  // A state of 0.6.0 has no mark.
  await mirrorOnce(east, west);
  const originPath = "/ensemble-mirror/%2Fapp/origin";
  const stored = JSON.parse(String((await west.client.getData(originPath)).data)) as object;
  await west.client.setData(originPath, JSON.stringify({ ...stored, restoreMark: undefined }));
  const mirror = startMirror(east, west);
  await mirror.reaches("following");
  await restart();
  await mirror.caughtUp();

  await ensemble.stop();
  const { dataFolder, zooCfgPath } = ensemble.member(1);
  const restore = new CommandRun(".", "restore", dataFolder, "--zxid", point, "--into", zooCfgPath);
  expect(await restore.exit, restore.output).toBe(0);
  await ensemble.start("ensemble");
  await expect(Promise.race([mirror.ended, mirror.caughtUp()])).rejects.toThrow("was restored");
  await expect(mirrorOnce(east, west)).rejects.toThrow("was restored");
  expect(await west.nodes()).toEqual({ "/app/old": "1", "/app/new": "2" });

  await mirrorOnce(east, west, { acceptsSource: true });
  expect(await west.nodes()).toEqual({ "/app/old": "1" });
  await restart();
  await mirrorOnce(east, west);
});
