/** A server that does not vote or stand names the rule, and the architecture page lists them all. */
import { readFileSync } from "node:fs";
import { expect, test, vi } from "vitest";
import { nullLogger } from "../../src/base/index.ts";
import { PeerState, plainVolume, withState } from "../../src/wire/index.ts";
import { REASONS } from "../../src/zab/index.ts";
import { ScriptedPeer, activeFollower, configText, electedLeader, z } from "./scripted-peer.ts";
import type { ScriptedOptions } from "./scripted-peer.ts";

const from = { history: "old", zxid: z(1, 5), epoch: 2, key: "one", replaces: [] };
const restore = { isSettled: false, origin: { ...from, cause: "restore" as const } };
const withLog = { log: [z(1, 5)], currentEpoch: 1 };

type Start = (options: ScriptedOptions) => ScriptedPeer;
const start =
  (own: ScriptedOptions, then: (peer: ScriptedPeer) => unknown = () => undefined): Start =>
  (options) => {
    const peer = new ScriptedPeer({ ...options, ...own });
    then(peer);
    return peer;
  };
const inState = (state: Parameters<typeof withState>[1]): Start =>
  start({ volume: withState(plainVolume, state) });

const cases: Record<keyof typeof REASONS | "fenced" | "wrong-ensemble", Start> = {
  "empty-disk": inState("empty"),
  "short-disk": inState("short"),
  "lost-disk": inState("lost"),
  "discarded-disk": (options) => activeFollower(1, options).step((peer) => peer.discardHistory()),
  "late-disk": inState("late"),
  displaced: start({}, ({ peer }) => (peer.isDisplaced = () => true)),
  "no-quorum-port": start({ isReachable: false }),
  "recovered-survivor": start({
    volume: { branch: { isSettled: true, origin: { ...from, cause: "recovery" } } },
  }),
  "lacks-data": start({}, (peer) =>
    peer.vote(2, { leader: 2, zxid: -1n, standing: { currentEpoch: 1, lastZxid: z(1, 5) } }),
  ),
  "failed-winner": (options) => electedLeader(options).step((peer) => peer.stepDown("Failed")),
  "new-branch": start({ ...withLog, volume: { branch: restore } }),
  outranked: start(
    { ...withLog, volume: { historyId: "h", branch: { isSettled: true } }, writeZxid: 0n },
    (peer) => {
      const ancestry = { epochs: [], writeZxid: z(1, 2) };
      const other = { historyId: "other", branch: { isSettled: true }, ancestry };
      const standing = { ...other, currentEpoch: 1, lastZxid: z(1, 2) };
      peer.vote(2, { leader: 2, zxid: z(1, 2), epoch: 1, standing });
    },
  ),
  "unproven-members": start({ config: configText(z(1, 5), [1, 2, 3]), unprovenText: "" }),
  fenced: start({ incarnation: "pod" }, ({ peer }) => peer.fence("pod")),
  "wrong-ensemble": start({ volume: { ensembleId: "ours", isIdSettled: true } }, (peer) =>
    peer.vote(3, { leader: 3, state: PeerState.leading, ensembleId: "theirs" }),
  ),
};

test.each(Object.entries(cases))("%s is reported, and logged once", (rule, begin) => {
  const warn = vi.fn<(message: string, fields?: Record<string, unknown>) => void>();
  const { peer } = begin({ logger: { ...nullLogger, warn } }).wait(300);
  expect(peer.restraint?.rule).toBe(rule);
  const logged = warn.mock.calls.flatMap(([, fields]) => (fields?.["rule"] ? [fields] : []));
  expect(logged).toEqual([peer.restraint]);
});

test("each rejected leader is logged once for each reason", () => {
  const warn = vi.fn<(message: string, fields?: Record<string, unknown>) => void>();
  const peer = cases["wrong-ensemble"]({ logger: { ...nullLogger, warn } }).wait(100);
  for (const ensembleId of ["theirs", "theirs", "third", "third"])
    peer.vote(2, { leader: 2, state: PeerState.leading, ensembleId }).wait(100);
  expect(warn.mock.calls.map(([, fields]) => fields?.["leader"])).toEqual([3n, 2n, 2n]);
});

test("a healthy voter, an observer and a sole voter without a port have no restraint", () => {
  const peers = [
    new ScriptedPeer(),
    activeFollower(1).closed(1),
    new ScriptedPeer({ sid: 9, observers: [9], isReachable: false }),
    new ScriptedPeer({ voters: [1], isReachable: false }),
  ];
  for (const peer of peers) expect(peer.wait(100).peer.restraint).toBeUndefined();
});

test("the architecture page lists each rule, with a function and a test that exist", () => {
  const page = readFileSync("docs/internals/architecture.md", "utf8");
  const section = page.split("## Who may start, vote and lead")[1]!.split("\n## ")[0]!;
  const rows = section.split("\n").filter((line) => /^\| (?!Rule |-)/u.test(line));
  for (const rule of [...Object.keys(cases), "other-branch", "later-history", "lost-writes"])
    expect(section).toContain(`\`${rule}\``);
  expect(rows.length).toBeGreaterThan(20);
  for (const row of rows) {
    const [, name, file, test] = /`(#?\w+)` in `(\S+)` *\| `(\S+)` *\|$/u.exec(row) ?? [];
    expect(readFileSync(`src/${file}.ts`, "utf8"), row).toMatch(new RegExp(`${name}\\(`, "u"));
    expect(readFileSync(`test/${test}.test.ts`, "utf8"), row).toContain("test");
  }
});
