/**
 * Procedures that people know from ZooKeeper. Each begins with a healthy ensemble, and leaves one
 * history with all surviving writes. The ensemble must serve it by itself, or after the first step
 * that `status` prints.
 */
import type { DataTree } from "../../../src/tree/index.ts";
import { memberLine } from "../servers/config-files.ts";
import { Violation } from "../violation.ts";
import { followAdvice, takeStep } from "./advice.ts";
import { HOME, linesOf, writesOf, type Member } from "./member.ts";
import type { Site } from "./site.ts";

const RULE = "the complete history is served";

/** Restores a copy whose record was read later than its log, on all voters or on one. */
export function hotCopy(site: Site): undefined {
  const { stage, members, ledger } = site;
  const [source, ...others] = begin(site);
  const [image, writes] = [source.takeImage(), writesOf(source.tree!)];
  visit(site, source);
  for (const member of [source, ...others]) member.hold(0);
  const files = new Map(image.files);
  // If the log has rolled meanwhile, `newestLog` names a file that the copy lacks.
  for (const [path, bytes] of source.takeImage().files) {
    if ([`${HOME}/newestLog`, `${HOME}/volume.json`].includes(path)) files.set(path, bytes);
  }
  const chosen = stage.pick([members, [source]]);
  ledger.byHand(() => {
    for (const one of members) one.putImage(chosen.includes(one) ? { ...image, files } : undefined);
  }, image);
  expectServed(site, "hotCopy", [source, ...others], writes);
}

/** One voter serves alone during an outage of the others. */
export function survivor(site: Site): undefined {
  const [member, ...others] = begin(site);
  for (const one of [...others, member]) one.hold();
  const writes = runAlone(site, member, true);
  const order = site.stage.pick([[member, ...others], site.stage.some(site.members)]);
  expectServed(site, "survivor", order, writes);
}

/** Clones of a standalone server boot once and serve readers, while the original takes writes. */
export function clones(site: Site): undefined {
  const [original, ...others] = begin(site);
  for (const member of site.members) member.hold();
  runAlone(site, original, true);
  const image = original.takeImage();
  site.ledger.byHand(() => others.forEach((member) => member.putImage(image)));
  for (const member of [...others, others[0]!]) runAlone(site, member, false);
  const writes = runAlone(site, original, true);
  expectServed(site, "clones", [original, ...others], writes);
}

/** The ensemble shrinks to one server, and grows again with empty disks, in any order. */
export function grow(site: Site): undefined {
  const [first, ...others] = begin(site);
  for (const member of [...others, first]) member.hold();
  const writes = runAlone(site, first, true);
  site.ledger.byHand(() => others.forEach((member) => member.putImage()));
  expectServed(
    site,
    `grow (${site.stage.settings.bootstrap})`,
    site.stage.some(site.members),
    writes,
  );
}

/** A single server's newest log loses its end in a copy. It must not serve until that is back. */
export function cutLog(site: Site): undefined {
  const [member, ...others] = begin(site);
  for (const one of [...others, member]) one.hold();
  const writes = runAlone(site, member, true, 0);
  const whole = member.takeImage();
  const zxidOf = (path: string): number => Number.parseInt(path.slice(`${HOME}/log.`.length), 16);
  const logs = member.historyFiles.filter((path) => path.startsWith(`${HOME}/log.`));
  const files = new Map(whole.files);
  for (const path of logs.sort((a, b) => zxidOf(a) - zxidOf(b)).slice(-1)) {
    const bytes = files.get(path)!;
    const end = Math.max(...Array.from(writes, (write) => bytes.indexOf(write)));
    if (end > 0) files.set(path, bytes.subarray(0, end));
  }
  member.putImage({ ...whole, files });
  member.takesWrites = false;
  member.configureAlone();
  member.release();
  site.stage.until(() => member.machine.isServing || member.refusal !== undefined, 1_000);
  site.stage.count(`cutLog ${member.refusal === undefined ? "harmless" : "refused"}`);
  if (member.tree !== undefined && !hasAll(member.tree, writes))
    throw new Violation(RULE, `server ${member.sid} serves a log that was cut`);
  member.hold();
  member.takesWrites = true;
  member.putImage(whole);
  member.configure(linesOf(site.members));
  expectServed(site, "cutLog", [member, ...others], writes);
}

/** A voter is demoted and promoted by `reconfig`, amid crashes. Another procedure follows. */
export function reconfigure(site: Site): undefined {
  const { stage, members, writers } = site;
  const [changed, other] = begin(site);
  setChangeable(site, true);
  for (const role of ["observer", "participant"] as const) {
    const joining = new Map([[changed.sid, role]]);
    site.expectWell("a reconfiguration leaves a healthy ensemble");
    writers.visit(other!, [
      { kind: "reconfig", joining, leaving: [], all: undefined, fromVersion: -1n },
    ]);
    const isInForce = ({ tree }: Member): boolean =>
      String(tree?.getNode("/zookeeper/config")?.data).includes(memberLine(changed.sid, role));
    if (!stage.until(() => members.every(isInForce), 5_000))
      throw new Violation("a reconfiguration takes effect", `server ${changed.sid} is no ${role}`);
    site.work(1_000);
  }
  stage.pick([hotCopy, survivor, clones, grow])(site);
}

function setChangeable({ members }: Site, isChangeable: boolean): void {
  for (const member of members) member.hold();
  for (const member of members) {
    member.isChangeable = isChangeable;
    member.machine.disk.wipe(`${HOME}/activeConfig`);
    member.configure(member.lines);
    member.release();
  }
}

/** One voter gets the directory of a ZooKeeper ensemble with a higher epoch. */
export function zooKeeperDisk(site: Site): undefined {
  const [odd, ...others] = begin(site);
  const image = site.stage.pick(site.foreign);
  const files = new Map([...image.files].filter(([path]) => /\/(?:log|snapshot)\./u.test(path)));
  const epoch = Buffer.from(String(odd.acceptedEpoch + 30));
  for (const name of ["acceptedEpoch", "currentEpoch"]) files.set(`${HOME}/${name}`, epoch);
  const writes = writesOf(odd.tree!);
  for (const member of site.members) member.hold();
  site.ledger.byHand(() => odd.putImage({ ...image, files, facts: { recorded: new Set() } }));
  expectServed(site, "zooKeeperDisk", [odd, ...others], writes);
}

function begin(site: Site): [Member, ...Member[]] {
  followAdvice(site);
  const [first, ...others] = site.stage.some(site.members);
  visit(site, first!);
  return [first!, ...others];
}

function visit({ writers, stage }: Site, member: Member): void {
  writers.visit(member);
  stage.wait(400);
}

/** Returns the writes that it has served. */
function runAlone(
  site: Site,
  member: Member,
  takesWrites: boolean,
  killChance?: number,
): Set<string> {
  member.takesWrites = takesWrites;
  member.configureAlone();
  member.release();
  site.stage.until(() => member.machine.isServing, 1_000);
  visit(site, member);
  const writes = writesOf(member.tree!);
  member.hold(killChance);
  member.configure(linesOf(site.members));
  member.takesWrites = true;
  return writes;
}

function expectServed(site: Site, name: string, order: Member[], writes: Set<string>): void {
  const isServed = (): boolean => {
    const trees = site.members.flatMap(({ tree }) => tree ?? []);
    return site.ledger.isQuorum(trees.filter((tree) => hasAll(tree, writes)));
  };
  site.startInOrder(order, true);
  const status = site.settle();
  const needsStep = !isServed();
  site.stage.count(`${name} ${needsStep ? "by one step" : "by itself"}`);
  if (needsStep) {
    takeStep(site, { ...status, next: status.next.slice(0, 1) });
    site.settle();
  }
  if (!isServed()) throw new Violation(RULE, `not by: ${status.next[0]}`);
  if (order[0]!.isChangeable) setChangeable(site, false);
  if (needsStep) followAdvice(site);
}

/** After any single mistake, a server that has all acknowledged writes is at most one step away. */
export function expectCompleteHistory(site: Site): void {
  const status = site.settle();
  const { paths } = site.ledger;
  const holders = site.members.filter(({ machine: { replica } }) => {
    return replica !== undefined && hasAll(replica.tree, paths);
  });
  const isServed = (): boolean =>
    site.members.some(({ tree }) => tree !== undefined && hasAll(tree, paths));
  if (paths.size === 0 || holders.length === 0 || isServed()) return;
  // A server that refuses its files needs a step of its own.
  if (site.members.some(({ refusal }) => refusal !== undefined)) return;
  const keepsHolder = (step: string): boolean =>
    holders.some(({ sid }) => new RegExp(`(?:' on|and start) server ${sid} `, "u").test(step));
  takeStep(site, { ...status, next: status.next.filter(keepsHolder).slice(0, 1) });
  site.settle();
  site.stage.count("complete history by one step");
  if (!isServed()) throw new Violation(RULE, `not by: ${status.next.join("; ")}`);
}

function hasAll(tree: DataTree, paths: ReadonlySet<string>): boolean {
  return [...paths].every((path) => tree.getNode(path) !== undefined);
}
