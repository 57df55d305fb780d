/** Loops without error handling write through crashes, rolling restarts and lost replies. */
import { expect, onTestFinished, test } from "vitest";
import { connect } from "../../src/index.ts";
import { TestEnsemble } from "../support/ensemble/test-ensemble.ts";
import { eventually } from "../support/eventually.ts";
import { lossyProxy } from "./support/lossy-proxy.ts";

const LOOPS = 200;
const ROUNDS = 500;
const TOTAL = LOOPS * ROUNDS;

test("100,000 creates and increments see no error, duplicate or gap", async () => {
  const ensemble = await TestEnsemble.start(3, {
    maxSessionTimeout: 60_000,
    syncLimit: 20,
    initLimit: 60,
  });
  onTestFinished(() => ensemble.dispose());
  let chunks = 0;
  const proxies = await Promise.all(
    ensemble.ids.map((id) => lossyProxy(ensemble.clientPort(id), () => ++chunks % 40 === 0)),
  );
  const options = { followMembers: false, sessionTimeoutMs: 60_000 };
  await using client = await connect(proxies.join(), options);
  let losses = 0;
  client.onState((state) => void (losses += Number(state === "disconnected")));
  await client.create("/items");
  let created = 0;
  let isFaulty = true;

  const loop = async (counter: string): Promise<void> => {
    await client.create(counter, "0");
    for (let version = 0; version < ROUNDS || isFaulty; version++) {
      const path = await client.create("/items/", "", { mode: "persistentSequential" });
      const isNext = Number(path.slice(-10)) === created++;
      const stat = await client.setData(counter, String(version + 1), version);
      if (!isNext || stat.version !== version + 1)
        throw new Error(`${path}, version ${stat.version}`);
    }
  };

  /** @param target by default the client's own server. */
  const restart = async (how: "kill" | "stop", target?: number): Promise<void> => {
    const goal = created + TOTAL / 20;
    await eventually("the loops progress", () => created >= goal && client.server !== null);
    const id = target ?? proxies.indexOf(client.server ?? "") + 1;
    await ensemble[how](id);
    await ensemble.start("ensemble", id);
  };
  const faults = async (): Promise<void> => {
    await restart("kill", await ensemble.whenLed());
    for (const id of ensemble.ids) await restart("stop", id);
    for (let count = 0; count < 3; count++) await restart("kill");
    isFaulty = false;
  };

  await Promise.all([
    faults(),
    ...Array.from({ length: LOOPS }, (_, at) => loop(`/counter-${at}`)),
  ]);
  expect((await client.exists("/items"))?.numChildren).toBe(created);
  expect(created).toBeGreaterThanOrEqual(TOTAL);
  expect(losses).toBeGreaterThan(20);
});
