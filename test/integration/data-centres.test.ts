/** Observers, groups and weights with 50 ms between the sites, and the loss of a site. */
import { expect, test, vi } from "vitest";
import { connect, type EnsembleClient } from "../../src/client/index.ts";
import { askFourLetterWord, askServerMode } from "../support/clients/four-letter-word.ts";
import { DEADLINE_MS } from "../support/deadline.ts";
import { DISTANCE_MS, siteLayouts, withSites } from "./support/sites.ts";
import type { TestEnsemble } from "../support/ensemble/test-ensemble.ts";

const patience = { timeout: DEADLINE_MS, interval: 100 };
/** Timers may fire a little early. */
const ROUND_TRIP_MS_MIN = 2 * DISTANCE_MS - 10;

/** Uses a client of one server, and tries again while the servers elect. */
function at<T>(ensemble: TestEnsemble, id: number, use: (client: EnsembleClient) => Promise<T>) {
  return vi.waitFor(async () => {
    await using client = await connect(ensemble.connectString([id]), {
      followMembers: false,
      sessionTimeoutMs: 6000,
    });
    return await use(client);
  }, patience);
}

/** Returns how many milliseconds the write took. */
function write(ensemble: TestEnsemble, id: number, value: string): Promise<number> {
  return at(ensemble, id, async (client) => {
    const startMs = performance.now();
    await client.setData("/", value);
    return performance.now() - startMs;
  });
}

function read(ensemble: TestEnsemble, id: number): Promise<string> {
  return at(ensemble, id, async (client) => {
    await client.sync();
    return String((await client.getData("/")).data);
  });
}

async function expectNoService(ensemble: TestEnsemble, ...ids: number[]): Promise<void> {
  for (const id of ids) {
    await expect
      .poll(() => askFourLetterWord("127.0.0.1", ensemble.clientPort(id), "srvr"), patience)
      .toContain("not currently serving");
  }
}

test("a distant observer serves clients; the voters do not need it, but it needs them", async () => {
  await withSites(siteLayouts.observers, async (ensemble) => {
    await expect
      .poll(() => askServerMode("127.0.0.1", ensemble.clientPort(4)), patience)
      .toBe("observer");
    expect(await write(ensemble, 4, "from afar")).toBeGreaterThan(ROUND_TRIP_MS_MIN);
    expect(await read(ensemble, 1)).toBe("from afar");

    await ensemble.kill([3, 4]);
    await write(ensemble, 1, "two of four");
    await ensemble.startServer(4);
    expect(await read(ensemble, 4)).toBe("two of four");

    await ensemble.kill([1, 2]);
    await expectNoService(ensemble, 4);
  });
});

test("three groups survive a silent site that has most servers, but not two lost sites", async () => {
  await withSites(siteLayouts.groups, async (ensemble) => {
    expect(await write(ensemble, 1, "before")).toBeGreaterThan(ROUND_TRIP_MS_MIN);

    await ensemble.pause([1, 2, 3]);
    expect(await read(ensemble, 4)).toBe("before");
    expect(await write(ensemble, 5, "two of five")).toBeGreaterThan(ROUND_TRIP_MS_MIN);
    const leader = await ensemble.whenLed([4, 5]);
    for (const id of [1, 2, 3]) ensemble.resume(id);

    await ensemble.kill(leader);
    expect(await read(ensemble, 1)).toBe("two of five");
    await write(ensemble, 2, "without the leader's site");

    await ensemble.kill(leader === 4 ? 5 : 4);
    await expectNoService(ensemble, 1, 2, 3);
  });
});

test("a site without weight does not lead, is not needed, and cannot serve alone", async () => {
  await withSites(siteLayouts.weights, async (ensemble) => {
    expect(await ensemble.whenLed()).toBe(1);
    expect(await write(ensemble, 3, "from afar")).toBeGreaterThan(ROUND_TRIP_MS_MIN);

    await ensemble.pause([2, 3]);
    await write(ensemble, 1, "one of three");
    for (const id of [2, 3]) ensemble.resume(id);
    expect(await read(ensemble, 2)).toBe("one of three");

    await ensemble.kill(1);
    await expectNoService(ensemble, 2, 3);
  });
});
