/** With default options, a server that hangs does not cost the session's signal. */
import { expect, test } from "vitest";
import { TIMEOUT_MS, connectClient } from "./support/fake-client.ts";
import { reply } from "./support/server-bytes.ts";

const STEP_MS = 50;

interface Story {
  /** When the program takes the signal. */
  readonly holdAtMs: number;
  readonly hangAtMs: number;
  /** How many attempts to connect meet a server that hangs, too. */
  readonly hangingAttempts: number;
}

async function play(story: Story): Promise<{ isLost: boolean; connections: number }> {
  const { client, transport, timers } = await connectClient("zk1,zk2,zk3");
  let signal: AbortSignal | undefined;
  for (let ms = 0; ms < Math.min(story.hangAtMs, 2 * TIMEOUT_MS) + TIMEOUT_MS; ms += STEP_MS) {
    if (ms >= story.holdAtMs) signal ??= client.sessionSignal;
    await timers.advance(STEP_MS);
    const { last, connections } = transport;
    if (ms >= story.hangAtMs && connections.length <= 1 + story.hangingAttempts) continue;
    if (client.state !== "connected") last.accept();
    for (const { xid } of last.takeRequests()) last.handlers.received(reply(xid));
  }
  return { isLost: signal?.aborted ?? true, connections: transport.connections.length };
}

test.each([0, 1, 2])("whenever it hangs, and with %i more that hang", async (hangingAttempts) => {
  for (let hangAtMs = 4000; hangAtMs < 5000; hangAtMs += 100) {
    const outcome = await play({ holdAtMs: 0, hangAtMs, hangingAttempts });
    expect(outcome).toEqual({ isLost: false, connections: 2 + hangingAttempts });
  }
});

test("also right after an idle client has taken the signal", async () => {
  for (let holdAtMs = 4200; holdAtMs < 6200; holdAtMs += 400) {
    for (const afterMs of [0, 500, 1000, 1500]) {
      const outcome = await play({ holdAtMs, hangAtMs: holdAtMs + afterMs, hangingAttempts: 0 });
      expect(outcome).toEqual({ isLost: false, connections: 2 });
    }
  }
});

test("a server that answers is not left", async () => {
  const outcome = await play({ holdAtMs: 3900, hangAtMs: Infinity, hangingAttempts: 0 });
  expect(outcome).toEqual({ isLost: false, connections: 1 });
});
