/** The trials of other servers' ports, with real sockets and a timer that the test moves. */
import { once } from "node:events";
import { createServer } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { nullLogger } from "../../../src/base/index.ts";
import { PeerReachability } from "../../../src/server/peers/peer-reachability.ts";
import { plainTransport, type PeerTransport } from "../../../src/server/peers/peer-transport.ts";
import { findFreePorts } from "../../support/processes/ports.ts";

test("a vote brings one trial at once, so a voter that is back no longer counts as closed", async () => {
  const [port] = await findFreePorts(1);
  const endpoint = { host: "127.0.0.1", port };
  const view = {
    quorumEndpoints: new Map([[2n, endpoint]]),
    electionEndpoints: new Map(),
    active: { servers: new Map([[2n, { role: "participant" }]]) },
    onChange: () => undefined,
  } as never;
  const trials: Promise<unknown>[] = [];
  const dial: PeerTransport["dial"] = (...parameters) => {
    const socket = plainTransport.dial(...parameters);
    trials.push(new Promise((resolve) => socket.once("close", resolve)));
    return socket;
  };
  const clock = { monotonicMs: () => 0, wallMs: () => 0 };
  const reach = new PeerReachability(
    { ...plainTransport, dial },
    { sid: 1n, view, clock, logger: nullLogger },
  );
  const after = async (step: () => unknown) => {
    step();
    return {
      trials: (await Promise.all(trials.splice(0))).length,
      closed: reach.unreachableVoters,
    };
  };
  const [round, vote] = [() => vi.advanceTimersToNextTimer(), () => reach.heard(2n, true)];
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  onTestFinished(() => void vi.useRealTimers());
  reach.start();
  await after(round);
  expect(await after(round)).toEqual({ trials: 1, closed: [2n] });
  expect(await after(vote)).toEqual({ trials: 1, closed: [2n] });
  expect(await after(vote)).toEqual({ trials: 0, closed: [2n] });
  await after(round);

  const server = createServer((socket) => socket.resume()).listen(endpoint);
  onTestFinished(() => void server.close());
  await once(server, "listening");
  expect(await after(vote)).toEqual({ trials: 1, closed: [] });
  reach.stop();
});
