/**
 * All peers of a server are replaced. It then restarts with a stale file, and a retired machine
 * boots again. The site's members are no ensemble afterwards, so this ends a run.
 */
import { formatVolumeRecord } from "../../../src/wire/index.ts";
import { memberLine } from "../servers/config-files.ts";
import { Violation } from "../violation.ts";
import { DATA, HOME, Member, linesOf } from "./member.ts";
import { observe } from "./observer.ts";
import type { Site } from "./site.ts";

const respell = (line: string): string => line.replace("=10.0.", "=10.9.");
const serves = ({ machine }: Member): boolean => machine.isServing;

export function retirePeers(site: Site): void {
  const { stage, members } = site;
  const [first, ...retired] = members as [Member, ...Member[]];
  const [own = "", ...peers] = linesOf(members);
  const isWildcard = stage.chance(0.3);
  const template = [
    isWildcard ? own.replace(first.machine.host, "0.0.0.0") : respell(own),
    ...peers,
  ];
  // A retired machine's id is then believed, as it is with a certificate.
  const takesJoiners = stage.chance(0.5);
  site.quieten();
  for (const member of members) member.hold();
  site.ledger.clear();
  for (const member of members.toReversed()) {
    member.putImage();
    member.isChangeable = true;
    member.takesJoiners = takesJoiners;
    member.configure(member === first ? template : linesOf(members));
    member.initialize();
    member.release();
  }
  expectServing(site, members, "a new ensemble serves");
  const { fresh, lines } = replace(site, first, retired);

  first.hold();
  const change = stage.pick(["none", "respelt", "older disk"]);
  stage.count(`stale file, change: ${change}`);
  first.configure(change === "respelt" ? template.map(respell) : template);
  if (change === "older disk") {
    const record = formatVolumeRecord({ ...first.volume, memberLines: undefined });
    first.machine.disk.install(`${HOME}/volume.json`, record);
  }
  // A server may refuse its file, and a retired one cannot listen at its successor's address.
  stage.excuses = (sid, error) => {
    site.member(sid).machine.keepDown();
    return /copied or moved|Cannot listen/u.test(String(error));
  };
  // More would be a quorum of the first membership by themselves.
  const returning = retired.slice(0, retired.length / 2);
  for (const member of stage.some([first, ...returning])) member.release();
  const isSplit = (): boolean =>
    [first, ...returning].some((one) => serves(one) && one.machine.isLeading) &&
    fresh.some((one) => serves(one) && one.machine.isLeading);
  if (stage.until(isSplit, 4_000)) throw new Violation("there is one quorum", "two servers lead");
  for (const member of stage.some([first, ...returning], stage.between(1, 2))) {
    member.crash(false);
    member.start();
  }
  if (stage.until(isSplit, 2_000)) throw new Violation("there is one quorum", "two servers lead");
  if (isWildcard || change !== "older disk")
    expectServing(site, [first], "a member with a stale file rejoins");

  // The false trigger: all addresses do change. The stale file must not be the last one.
  const current = [first, ...fresh];
  for (const next of [lines, lines.map(respell), lines.map(respell)]) {
    for (const member of [...returning, ...current]) member.hold();
    for (const member of current) {
      member.configure(next);
      member.release();
    }
    expectServing(site, current, "a re-addressed ensemble serves");
    if (!first.machine.replica!.peer.membership.text.includes(next[0]!))
      throw new Violation("a re-addressed ensemble serves", "it has its old addresses");
  }
  for (const member of fresh) member.crash(false);
}

/** Replaces each machine by `reconfig`, under the same id or a new one. */
function replace(
  site: Site,
  first: Member,
  retired: readonly Member[],
): { fresh: Member[]; lines: string[] } {
  const { stage, members, ledger } = site;
  const keepsIds = stage.chance(0.7);
  const fresh = retired.map(({ sid }) => new Member(sid + 10n, stage));
  const lines = linesOf(members);
  observe({ members: [...members, ...fresh], ledger });
  for (const [index, next] of fresh.entries()) {
    const gone = retired[index]!;
    const sid = keepsIds ? gone.sid : next.sid;
    const line = memberLine(next.sid, "participant").replace(/\d+/u, String(sid));
    lines[index + 1] = line;
    gone.hold();
    reconfigure(site, first, { leaving: [gone.sid] });
    next.putImage();
    next.machine.disk.install(`${DATA}/myid`, `${sid}\n`);
    next.isChangeable = true;
    next.takesJoiners = first.takesJoiners;
    next.configure([...lines]);
    next.release();
    stage.wait(stage.pick([0, 400]));
    reconfigure(site, first, { leaving: [], line });
    expectServing(site, [next], "a new machine joins");
  }
  return { fresh, lines };
}

/** @param thenMs how long to wait after the change. */
export function reconfigure(
  { stage, writers }: Site,
  at: Member,
  change: { leaving: bigint[]; line?: string },
  thenMs = 400,
): void {
  const version = (): bigint => at.machine.replica!.peer.membership.version;
  const fromVersion = version();
  const isDone = (): boolean => version() !== fromVersion;
  for (let tries = 0; tries < 20 && !isDone(); tries++) {
    const request = { joining: new Map(), all: undefined, fromVersion, ...change };
    writers.visit(at, [{ kind: "reconfig", ...request }]);
    stage.until(isDone, 400);
  }
  if (!isDone()) throw new Violation("a reconfiguration takes effect", "it has not");
  stage.wait(thenMs);
}

export function expectServing({ stage }: Site, members: readonly Member[], rule: string): void {
  if (stage.until(() => members.every(serves), 8_000)) return;
  throw new Violation(rule, `server ${members.find((one) => !serves(one))?.sid} does not serve`);
}
