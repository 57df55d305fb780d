/** A learner is stale while it lacks a commit that is older than `syncLimit`, here 1 s. */
import { expect, test } from "vitest";
import { encodeLeaderInfo } from "../../src/wire/index.ts";
import { activeFollower, z, type ScriptedPeer } from "./scripted-peer.ts";

/** Lets time pass with heartbeats that name the commit `counter`. Returns whether it is stale. */
function hear(peer: ScriptedPeer, counter: number | undefined, forMs: number): boolean {
  const body = encodeLeaderInfo({ committedZxid: counter && z(1, counter) } as never);
  for (let ms = 0; ms < forMs; ms += 100) peer.receive(1, "ping", 0n, body).wait(100);
  return peer.peer.contact.isStale;
}

function commit(peer: ScriptedPeer, counter: number): void {
  peer.propose(1, z(1, counter)).persist().receive(1, "commit", z(1, counter));
}

test("it is stale until the oldest commit arrives, and serves its quorum meanwhile", () => {
  const peer = activeFollower(1);
  expect([hear(peer, 1, 400), hear(peer, 2, 600), hear(peer, 3, 100)]).toEqual([
    false,
    false,
    true,
  ]);
  expect(peer.peer.isServing).toBe(true);
  commit(peer, 1);
  expect(hear(peer, 3, 100)).toBe(false);
});

test("a steady short lag, and a leader that names no commit, make nobody stale", () => {
  const peer = activeFollower(1);
  for (let counter = 1; counter < 9; counter++) {
    expect(hear(peer, counter, 800)).toBe(false);
    commit(peer, counter);
  }
  expect(hear(peer, undefined, 5000)).toBe(false);
});

test("the end of the role ends it, so that read-only mode can serve", () => {
  const peer = activeFollower(1);
  expect([hear(peer, 1, 1100), peer.closed(1).peer.contact.isStale]).toEqual([true, false]);
});
