/** What a server makes of votes that do not count. */
import { expect, test } from "vitest";
import { problemOfCause } from "../../src/diagnose/status/problems.ts";
import { Probes } from "../../src/server/admin/probes.ts";
import { Readiness } from "../../src/server/admin/readiness.ts";
import { PeerState, type Notification } from "../../src/wire/index.ts";
import type { Peer } from "../../src/zab/index.ts";
import { ScriptedPeer, activeFollower, configText } from "./scripted-peer.ts";

const options = { config: configText(5n, [1, 2, 3]) };
const voteWith = (version: bigint): Notification => ({
  state: PeerState.looking,
  leader: 4n,
  zxid: 0n,
  electionEpoch: 1n,
  peerEpoch: 0n,
  config: configText(version, [1, 2, 4]),
});

function problemsOf(peer: Peer): string[] {
  const readiness = new Readiness();
  new Probes(
    { parts: { replica: { peer, diskCondition: { stalledForMs: 0 } } } } as never,
    readiness,
  );
  return readiness.causes().map(({ code }) => problemOfCause(code));
}

test("a newer membership of an outsider is reported until it is learned", () => {
  new ScriptedPeer(options).step((peer) => {
    for (const version of [4n, 5n]) peer.answerOutsider(4n, voteWith(version));
    expect(problemsOf(peer)).toEqual(["lookingForLeader"]);
    peer.answerOutsider(4n, voteWith(6n));
    expect(problemsOf(peer)).toEqual(["lookingForLeader", "missedReconfig"]);
    peer.learnMembers(voteWith(6n));
    expect(problemsOf(peer)).toEqual(["lookingForLeader"]);
  });
});

test("an outsider cannot make a serving member unready", () => {
  activeFollower(1, options).step((peer) => {
    peer.answerOutsider(4n, voteWith(6n));
    expect(peer.newerOutsider).toBeUndefined();
  });
});
