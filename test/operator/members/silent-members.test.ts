import { getEventListeners } from "node:events";
import { expect, test } from "vitest";
import { failure, type Answer } from "../../../src/admin/index.ts";
import { SilentMembers } from "../../../src/operator/members/silent-members.ts";
import { FakeTimers } from "../../support/fake-timers.ts";

function prepare() {
  const timers = new FakeTimers();
  const members = new SilentMembers(timers);
  const { signal } = new AbortController();
  /** Asks a member that answers after `answerMs`. Returns the result, and the simulated time. */
  const ask = async (answerMs: number, hurry?: AbortSignal, address = "a", hasEdit = false) => {
    const startMs = timers.monotonicMs();
    const isEdited = () => hasEdit;
    const asked = members.ask(address, { timeoutMs: 3000, signal, hurry, isEdited }, (limited) => {
      return new Promise<Answer<null>>((resolve) => {
        timers.start(answerMs, () => resolve({ ok: true, value: null }));
        limited.addEventListener("abort", () => resolve(failure("closed", "aborted")));
      });
    });
    const result = asked.then(({ ok }) => [ok, timers.monotonicMs() - startMs]);
    await timers.advance(5000);
    return result;
  };
  return { timers, ask, signal };
}

const HURRY = AbortSignal.abort();
const NEVER = 4000;

test("only a member whose last request timed out gets less time in a hurry", async () => {
  const { ask } = prepare();
  expect(await ask(NEVER, HURRY)).toEqual([false, 3000]);
  expect(await ask(NEVER, HURRY)).toEqual([false, 100]);
  expect(await ask(NEVER)).toEqual([false, 3000]);
  expect(await ask(1000, HURRY, "b")).toEqual([true, 1000]);
});

test("a hurry after an edit gives a member that has just fallen silent 1 s, and then less", async () => {
  const { timers, ask } = prepare();
  expect(await ask(900, HURRY, "a", true)).toEqual([true, 900]);
  expect(await ask(NEVER, HURRY, "a", true)).toEqual([false, 1000]);
  expect(await ask(NEVER, HURRY, "a", true)).toEqual([false, 100]);
  expect(await ask(2000, undefined, "a", true)).toEqual([true, 2000]);
  const hurry = new AbortController();
  timers.start(1500, () => hurry.abort());
  expect(await ask(NEVER, hurry.signal, "b", true)).toEqual([false, 1500]);
});

test("any answer restores the full timeout", async () => {
  const { ask } = prepare();
  await ask(NEVER);
  expect(await ask(10, HURRY)).toEqual([true, 10]);
  expect(await ask(1000, HURRY)).toEqual([true, 1000]);
});

test("requests in a hurry do not keep a slow member silent", async () => {
  const { timers, ask } = prepare();
  await ask(NEVER);
  await timers.advance(55_000);
  expect(await ask(1000, HURRY)).toEqual([false, 100]);
  expect(await ask(1000, HURRY)).toEqual([true, 1000]);
});

test("a hurry ends a request that is under way, and no listener stays", async () => {
  const { timers, ask, signal } = prepare();
  await ask(NEVER);
  const hurry = new AbortController();
  timers.start(700, () => hurry.abort());
  expect(await ask(NEVER, hurry.signal)).toEqual([false, 700]);
  expect([signal, hurry.signal].flatMap((one) => getEventListeners(one, "abort"))).toEqual([]);
});
