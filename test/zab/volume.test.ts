/** The states of the volume record, and the commit that it remembers. */
import { expect, test } from "vitest";
import { PeerState, VOLUME_STATES, encodeLeaderInfo, plainVolume } from "../../src/wire/index.ts";
import { formatVolumeRecord, parseVolumeRecord, volumeStateOf } from "../../src/wire/index.ts";
import { withState, type VolumeRecord } from "../../src/wire/index.ts";
import { History } from "../../src/zab/history.ts";
import { Outbox } from "../../src/zab/ready.ts";
import { Volume } from "../../src/zab/volume.ts";
import { ScriptedPeer, activeFollower, z } from "./scripted-peer.ts";

const short = withState({ ...plainVolume, committedZxid: z(1, 9) }, "short");

function volumeOf(volume: VolumeRecord, lastZxid = z(1, 5), hasGap = false): Volume {
  const disk = { lastZxid, recent: [], acceptedEpoch: 1, currentEpoch: 1, volume, hasGap };
  const history = new History({ entriesMax: 1, bytesMax: 1 }, lastZxid, []);
  return new Volume(disk, history, new Outbox(), undefined);
}

test.each([[[]], [["old-pod"]]])(
  "a short disk refuses a leader without its commits at each start; new fences: %j",
  (fenced) => {
    let volume = short;
    for (const acceptedEpoch of [1, 2]) {
      const peer = new ScriptedPeer({ volume, log: [z(1, 5)], currentEpoch: 1, acceptedEpoch });
      const vote = { leader: 2, zxid: z(1, 5), epoch: 2 };
      peer.vote(2, { ...vote, state: PeerState.leading });
      peer.vote(3, { ...vote, state: PeerState.following }).opened(1);
      peer.receive(1, "leaderInfo", z(2, 0), encodeLeaderInfo({ fenced }));
      for (const op of peer.diskOps)
        if (op.kind === "volume") volume = parseVolumeRecord(formatVolumeRecord(op.record));
      peer.persist().receive(1, "diff", z(1, 5)).receive(1, "newLeader", z(2, 0));
      expect([peer.peer.rejection?.code, peer.peer.volumeState]).toEqual(["lost-writes", "short"]);
    }
    expect([volume.committedZxid, volume.fenced ?? []]).toEqual([z(1, 9), fenced]);
  },
);

test.each<[string, (volume: Volume) => void, string, bigint | undefined]>([
  ["discard", (volume) => volume.discard(), "discarded", undefined],
  ["acceptShortLog", (volume) => volume.acceptShortLog(), "complete", z(1, 5)],
  ["voteForHolder", (volume) => volume.voteForHolder(), "complete", z(1, 9)],
  ["complete", (volume) => volume.complete(), "complete", z(1, 9)],
  ["joinLate", (volume) => volume.joinLate({}), "late", z(1, 9)],
  ["save", (volume) => volume.save({ historyId: "new" }), "short", z(1, 9)],
  ["absorb", (volume) => volume.absorb(), "short", undefined],
])("only giving up a history lowers the commit: %s", (_, transition, state, committedZxid) => {
  const volume = volumeOf(short);
  transition(volume);
  expect([volume.state, volume.record.committedZxid]).toEqual([state, committedZxid]);
});

test.each(["complete", "voteForHolder", "acceptShortLog"] as const)(
  "a disk with a gap asks for no snapshot once it votes, which would hide its history: %s",
  (transition) => {
    const volume = volumeOf(short, z(1, 5), true);
    expect(volume.needsSnapshot).toBe(true);
    volume[transition]();
    expect(volume.needsSnapshot).toBe(false);
  },
);

test("any other save that lowers the commit is a bug", () => {
  expect(() => volumeOf(short).save({ committedZxid: z(1, 8) } as never)).toThrow("decreases only");
});

test("a checkpoint has only commits that are durable, and never goes back", () => {
  const follower = activeFollower(1).propose(1, z(1, 1)).propose(1, z(1, 2));
  const { peer } = follower.receive(1, "commit", z(1, 1)).receive(1, "commit", z(1, 2));
  const savedAt = (durableZxid: bigint) =>
    peer.checkpoint({ durableZxid, wrongDigestZxid: undefined })?.committedZxid;
  expect([z(1, 1), z(1, 2), z(1, 1)].map(savedAt)).toEqual([z(1, 1), z(1, 2), z(1, 2)]);
});

test("a disk without transactions defends no commit, and keeps its state", () => {
  const volume = volumeOf({ ...plainVolume, isIncomplete: true, committedZxid: z(1, 9) }, -1n);
  expect([volume.state, volume.lostZxid]).toEqual(["lost", undefined]);
});

test.each(VOLUME_STATES)("the state %s is stored, with its flags", (state) => {
  const text = formatVolumeRecord(withState(withState(short, "late"), state));
  expect(volumeStateOf(parseVolumeRecord(text))).toBe(state);
  const { version, isIncomplete, isShort = false } = JSON.parse(text) as Record<string, unknown>;
  expect([version, isIncomplete, isShort]).toEqual([1, state !== "complete", state === "short"]);
});

test.each([
  ["", "empty"],
  [',"committedZxid":"0x5"', "lost"],
  [',"committedZxid":"0x5","isShort":true', "short"],
  [',"cause":"of a later release"', "empty"],
])("an incomplete disk of 0.5.0 with '%s' is %s", (fields, state) => {
  const text = `{"version":1,"ensembleId":null,"isIdSettled":false,"isIncomplete":true${fields}}`;
  expect(volumeStateOf(parseVolumeRecord(text))).toBe(state);
});
