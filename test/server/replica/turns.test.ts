/** When a turn is taken, with the real event loop and a clock that the test moves. */
import { setImmediate as nextPass } from "node:timers/promises";
import { expect, test } from "vitest";
import { Turns } from "../../../src/server/replica/turns.ts";

/**
 * Each letter is a pass with one input: "c" also has a new connection, and "r" only a request.
 * Returns the inputs of each turn.
 */
async function takeTurns(passes: string, passMs: number) {
  let nowMs = 0;
  const waiting: string[] = [];
  const taken: string[] = [];
  const turns = new Turns(
    { monotonicMs: () => nowMs, wallMs: () => 0 },
    {
      begin: () => undefined,
      work: () => taken.push(waiting.splice(0).join("")),
      flush: () => undefined,
    },
  );
  for (const input of passes) {
    turns.schedule();
    waiting.push(input);
    if (input === "c") turns.extend();
    nowMs += passMs;
    await nextPass();
  }
  await nextPass();
  return taken;
}

test.each([
  ["requests alone never wait", "rrr", 0, ["r", "r", "r"]],
  ["one connection waits for one pass, and not for a time", "c", 0, ["c"]],
  ["connections share a turn until a pass has none", "cccrr", 0, ["cccr", "r"]],
  ["a flood of connections delays a turn by 2 ms", "ccccccccc", 0.5, ["cccc", "cccc", "c"]],
  ["a long pass is not joined with another", "ccc", 2, ["c", "c", "c"]],
])("%s", async (_, passes, passMs, expected) => {
  expect(await takeTurns(passes, passMs)).toEqual(expected);
});
