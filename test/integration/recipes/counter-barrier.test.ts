/** Counters and barriers while replies and sessions are lost. */
import { expect, test } from "vitest";
import { Barrier, Counter, DoubleBarrier } from "../../../src/index.ts";
import { eventually } from "../../support/eventually.ts";
import { twoClients } from "../support/two-clients.ts";

const { steady, shaky, cable, loseSession, loseReply } = await twoClients();

const untilChildren = (path: string, count: number): Promise<void> =>
  eventually(
    `${count} children`,
    async () => ((await steady.exists(path))?.numChildren ?? 0) === count,
  );

test("a counter gives out each value once", async () => {
  const adding = Array.from({ length: 30 }, (_, at) =>
    new Counter(at % 2 ? steady : shaky, "/n").add(),
  );
  expect(new Set(await Promise.all(adding)).size).toBe(30);
  expect(await new Counter(steady, "/n").get()).toBe(30n);
  await untilChildren("/n", 0);
});

test("concurrent updates of one client run in order, without conflicts", async () => {
  const first = await new Counter(steady, "/queued").add();
  const { stat: before } = await steady.getData("/queued");
  const adding = Array.from({ length: 200 }, () => new Counter(steady, "/queued").add());
  expect(await Promise.all(adding)).toEqual(adding.map((_, at) => first + BigInt(at + 1)));
  const { stat: after } = await steady.getData("/queued");
  expect(after.mzxid - before.mzxid).toBeLessThanOrEqual(2n * 200n);
});

test("a queued update that is aborted or fails does not affect the others", async () => {
  const counter = new Counter(shaky, "/aborted");
  const stop = new AbortController();
  cable.pullOut();
  const first = counter.add();
  const aborted = counter.add(10n, { signal: stop.signal });
  const overflowing = counter.add(2n ** 63n);
  const last = counter.add();
  stop.abort(new Error("stop"));
  await expect(aborted).rejects.toThrow("stop");
  cable.plugIn();
  await expect(overflowing).rejects.toMatchObject({ code: "badArguments" });
  expect([await first, await last]).toEqual([1n, 2n]);
});

test("a change whose reply is lost counts once, also when others come between", async () => {
  const other = new Counter(steady, "/lost");
  const value = await loseReply(
    "receipt-",
    () => new Counter(shaky, "/lost").add(5n),
    () => other.add(),
  );
  expect([value, await other.get()]).toEqual([5n, 6n]);
});

test("a change whose reply and session are lost is not repeated, and the caller is told", async () => {
  const counter = new Counter(shaky, "/unknown");
  let outcome!: Promise<unknown>;
  await loseSession(
    () => untilChildren("/unknown", 0),
    () => {
      outcome = counter.add().catch((error: unknown) => error);
      return cable.loseReplyTo("receipt-");
    },
  );
  expect(await outcome).toMatchObject({ code: "sessionExpired", outcomeUnknown: true });
  expect(await counter.get()).toBe(1n);
});

test.each([
  ["int64", "fffffffffffffffe"],
  ["int32", "fffffffe"],
  ["text", "2d32"],
] as const)(
  "a counter of the format %s stores -2 as %s, and refuses other data",
  async (format, hex) => {
    const counter = new Counter(steady, `/formats/${format}`, { format });
    await counter.add(-2n);
    expect((await steady.getData(counter.path)).data?.toString("hex")).toBe(hex);
    expect(await counter.get()).toBe(-2n);
    await steady.setData(counter.path, "1.5");
    await expect(counter.add()).rejects.toMatchObject({ code: "marshallingError" });
  },
);

test("a counter does not wrap around", async () => {
  const counter = new Counter(steady, "/small", { format: "int32" });
  await counter.add(2n ** 31n - 1n);
  await expect(counter.add()).rejects.toThrow("does not fit");
});

test("barriers let nobody pass because a session was lost", async () => {
  const passed: string[] = [];
  const gate = new Barrier(steady, "/gate");
  await gate.set();
  const [one, other] = [
    new DoubleBarrier(shaky, "/round", 2),
    new DoubleBarrier(steady, "/round", 2),
  ];
  const waiting = new Barrier(shaky, "/gate").wait().then(() => passed.push("gate"));
  const entering = one.enter().then(() => passed.push("entered"));
  await untilChildren("/round", 1);
  await loseSession(() => steady.setData("/gate", "still set"));
  await untilChildren("/round", 1);
  expect(passed).toEqual([]);

  await steady.transaction().delete("/gate").create("/gate").commit();
  await waiting;
  await Promise.all([other.enter(), entering]);
  const leaving = one.leave().then(() => passed.push("left"));
  await expect(gate.wait({ signal: AbortSignal.timeout(200) })).rejects.toThrow(/timeout/u);
  expect(passed).toEqual(["gate", "entered"]);
  await Promise.all([other.leave(), leaving]);
  await untilChildren("/round", 0);
});

test("a member that gives up leaves nothing behind", async () => {
  const stop = new AbortController();
  const entering = new DoubleBarrier(steady, "/given-up", 2).enter({ signal: stop.signal });
  await untilChildren("/given-up", 1);
  stop.abort(new Error("enough"));
  await expect(entering).rejects.toThrow("enough");
  await untilChildren("/given-up", 0);
});
