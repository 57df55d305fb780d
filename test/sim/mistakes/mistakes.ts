/** The mistakes of a careless administrator. */
import { parseLogNames } from "../../../src/storage/index.ts";
import { Violation } from "../violation.ts";
import { HOME, linesOf, type Image, type Member, type Moment } from "./member.ts";
import type { MistakeName } from "./options.ts";
import {
  clones,
  cutLog,
  grow,
  hotCopy,
  reconfigure,
  survivor,
  zooKeeperDisk,
} from "./procedures.ts";
import type { Site } from "./site.ts";

/** Checks what must follow without any help, if nothing else was wrong. */
export type Expectation = (site: Site) => void;

type Mistake = (site: Site) => Expectation | undefined;

const FILE_KINDS = ["log.", "snapshot.", "volume.json", "Epoch"];

export const mistakes: Readonly<Record<MistakeName, Mistake>> = {
  alone: startAlone,
  restore,
  undo,
  recover,
  copy: (site) => {
    const [from, ...others] = site.stage.some(site.members, site.stage.pick([2, 2, 3]));
    const image = from!.takeImage();
    site.work(400);
    return replaceDisks(site, others, () => image);
  },
  swap: (site) => {
    const pair = site.stage.some(site.members, 2);
    for (const member of pair) member.hold();
    const images = pair.map((member) => member.takeImage());
    site.ledger.byHand(() => pair.forEach((member, index) => member.putImage(images[1 - index])));
    startAll(site, pair);
    return everybodyServes("swapped disks serve");
  },
  rollBack: (site) => {
    const { takenAtMs } = site.stage.pick(site.backups).image;
    const ofThen = site.backups.filter(({ image }) => image.takenAtMs === takenAtMs);
    return replaceDisks(site, victims(site), (one) => ofThen.find(({ of }) => of === one)?.image);
  },
  foreignDisk,
  wipe: (site) => replaceDisks(site, victims(site), () => undefined),
  olderFiles,
  deleteFiles,
  deleteInUse,
  ...{ hotCopy, survivor, clones, cutLog, grow, reconfigure, zooKeeperDisk },
};

function startAlone(site: Site): Expectation {
  const { stage } = site;
  const member = stage.pick(site.members);
  const { lines } = member;
  const takesWrites = stage.chance(0.5);
  member.hold();
  stage.note(member.sid, `ADMIN starts it alone, ${takesWrites ? "with" : "without"} writes`);
  const snapshots = member.historyFiles.filter((path) => path.includes("snapshot."));
  member.takesWrites = takesWrites;
  member.configureAlone(stage.chance(0.5) ? [] : linesOf([member]));
  member.release();
  stage.until(() => member.machine.isServing, 500);
  site.writers.visit(member);
  site.work(1_500);
  if (takesWrites && stage.chance(0.2)) return othersServe([member]);
  member.hold();
  member.configure(lines);
  member.takesWrites = true;
  const isPurged = !member.historyFiles.some((path) => snapshots.includes(path));
  member.release();
  if (takesWrites || isPurged) return othersServe([member]);
  return everybodyServes("a server that ran alone without a write rejoins");
}

function restore(site: Site): Expectation | undefined {
  const { stage, ledger, commands, members } = site;
  const chosen = victims(site);
  const moment = drawMoment(site);
  const isOwn = moment.backup.volume.historyId === site.member(1).volume.historyId;
  const emptied = chosen.filter(() => stage.chance(0.25));
  const isOneByOne = stage.chance(0.3);
  const before = new Set(ledger.zxids.keys());
  let isDone = true;
  if (!isOneByOne) for (const member of chosen) member.hold();
  for (const member of chosen) {
    member.hold();
    if (emptied.includes(member)) ledger.byHand(() => member.putImage());
    isDone = commands.restore(member, moment) && isDone;
    if (isOneByOne) startAll(site, [member]);
  }
  startAll(site, chosen);
  if (!isDone) return undefined;
  if (!ledger.isQuorum(chosen)) return othersServe(chosen);
  // A voter that is restored after the others have begun to serve is one that was restored alone.
  if (isOneByOne && ledger.isQuorum(chosen.slice(1))) return undefined;
  const { writes } = chosen[0]!.facts.restored!;
  return () => {
    const rule = "a restored majority serves its moment";
    if (isOwn || emptied.length === 0) site.expectWell(`${rule}, with the others`);
    else site.settle();
    const trees = members.flatMap(({ tree }) => tree ?? []);
    const wrong = [...writes, ...before].find((path) => {
      return trees.some((tree) => (tree.getNode(path) !== undefined) !== writes.has(path));
    });
    if (!ledger.isQuorum(trees)) throw new Violation(rule, "no quorum serves");
    if (wrong !== undefined) throw new Violation(rule, `a tree differs from it in ${wrong}`);
  };
}

function undo(site: Site): undefined {
  const { stage, members, commands } = site;
  if (members.every(({ facts }) => typeof facts.aside !== "string")) {
    restore(site);
    site.work(1_500);
  }
  const able = members.filter(({ facts }) => typeof facts.aside === "string");
  const chosen = stage.chance(0.6) ? able : able.filter(() => stage.chance(0.5));
  for (const member of chosen) member.hold();
  for (const member of chosen) commands.undo(member);
  startAll(site, chosen);
}

/** Recovers one server while the others serve, and perhaps takes its new configuration back. */
function recover(site: Site): Expectation {
  const member = site.stage.pick(site.members);
  const { lines } = member;
  member.hold();
  site.commands.recover(member);
  if (site.stage.chance(0.8)) {
    member.release();
    site.work(1_200);
  }
  if (site.stage.chance(0.5)) {
    member.hold();
    member.configure(lines);
  }
  member.release();
  return othersServe([member]);
}

/** The disk of another ensemble keeps its history, unless a restore has replaced that history. */
function foreignDisk(site: Site): Expectation | undefined {
  const known = site.members.flatMap(({ volume }) => [
    volume.historyId,
    ...(volume.branch?.origin?.replaces ?? []),
  ]);
  const chosen = victims(site);
  let historyId: string | undefined;
  const expectation = replaceDisks(site, chosen, () => {
    const image = site.stage.pick(site.foreign);
    ({ historyId } = image.volume);
    return image;
  });
  if (expectation === undefined || known.includes(historyId)) return expectation;
  return () => {
    expectation(site);
    if (chosen[0]!.volume.historyId === historyId) return;
    throw new Violation("a foreign disk stays out", `server ${chosen[0]!.sid} has given it up`);
  };
}

/** Puts the logs and snapshots of a backup in place by hand, and leaves the other files. */
function olderFiles(site: Site): Expectation | undefined {
  const chosen = victims(site);
  for (const member of chosen) member.hold();
  for (const member of chosen) {
    const { disk } = member.machine;
    const { image } = site.backups.findLast(({ of }) => of === member)!;
    site.stage.note(member.sid, "ADMIN puts back its logs and snapshots of", image.takenAtMs);
    site.ledger.byHand(() => {
      for (const kind of ["log.", "snapshot."]) {
        disk.wipe(`${HOME}/${kind}`);
        for (const [path, bytes] of image.files) {
          if (path.startsWith(`${HOME}/${kind}`)) disk.install(path, bytes);
        }
      }
    }, image);
  }
  startAll(site, chosen);
  return chosen.length === 1 ? othersServe(chosen) : undefined;
}

function deleteFiles(site: Site): Expectation | undefined {
  const chosen = victims(site);
  const kind = site.stage.pick([...FILE_KINDS, "newest log", "any"]);
  for (const member of chosen) member.hold();
  site.ledger.byHand(() => {
    for (const member of chosen) {
      if (remove(site, member, kind).includes("volume.json"))
        member.setFacts({ recorded: new Set() });
    }
  });
  startAll(site, chosen);
  return chosen.length === 1 ? othersServe(chosen) : undefined;
}

/** Deletes files of servers in service, and restarts them in order. That excuses no loss. */
function deleteInUse(site: Site): Expectation {
  const chosen = victims(site).filter(({ machine }) => machine.isServing);
  const kind = site.stage.pick([...FILE_KINDS, ""]);
  for (const member of chosen) {
    member.isHeld = true;
    remove(site, member, kind);
  }
  site.work(1_500);
  for (const member of chosen) member.hold(0);
  startAll(site, chosen);
  return everybodyServes("a running server writes deleted files again");
}

/** Returns the names of the files that it has deleted. */
function remove({ stage }: Site, { sid, machine: { disk } }: Member, kind: string): string[] {
  const all = disk.find(HOME) === undefined ? [] : disk.namesIn(HOME);
  const files = all.filter((name) => disk.find(`${HOME}/${name}`) !== "folder");
  const newest = parseLogNames(files).at(-1)?.name;
  const names = files.filter((name) => {
    if (kind === "any") return stage.chance(0.3);
    return kind === "newest log" ? name === newest : name.includes(kind);
  });
  stage.note(sid, "ADMIN deletes", ...names);
  for (const name of names) disk.remove(`${HOME}/${name}`);
  disk.syncFolder(HOME);
  return names;
}

function replaceDisks(
  site: Site,
  chosen: readonly Member[],
  imageOf: (member: Member) => Image | undefined,
): Expectation | undefined {
  for (const member of chosen) member.hold();
  for (const member of chosen) {
    const image = imageOf(member);
    site.stage.note(member.sid, "ADMIN replaces its disk by that of", image?.takenAtMs ?? "nobody");
    site.ledger.byHand(() => member.putImage(image), image);
    if (image === undefined && site.stage.settings.initialisesWiped) member.initialize();
  }
  startAll(site, chosen);
  return chosen.length === 1 ? othersServe(chosen) : undefined;
}

/** Returns one, some or all members, or all but the one that is away. */
function victims({ stage, members }: Site): Member[] {
  const running = members.filter(({ isHeld }) => !isHeld);
  if (running.length < members.length && stage.chance(0.5)) return running;
  return stage.some(members, stage.pick([1, stage.between(1, members.length)]));
}

function startAll(site: Site, chosen: readonly Member[]): void {
  for (const member of site.stage.some(chosen)) {
    member.release();
    if (site.stage.chance(0.3)) site.work(800);
  }
}

function drawMoment({ stage, backups, foreign, ledger }: Site): Moment {
  const isForeign = foreign.length > 0 && stage.chance(0.3);
  const backup = isForeign ? stage.pick(foreign) : stage.pick(backups).image;
  const inside = [...ledger.zxids].filter(([path]) => {
    return [...backup.files].some(
      ([file, bytes]) => file.startsWith(`${HOME}/log.`) && bytes.includes(path),
    );
  });
  return { backup, zxid: stage.chance(0.5) ? undefined : stage.pick([...inside, []])[1] };
}

function everybodyServes(rule: string): Expectation {
  return (site) => site.expectWell(rule);
}

function othersServe(odd: readonly Member[]): Expectation {
  return (site) => {
    site.settle();
    const serving = site.members.filter((one) => !one.isAlone && one.machine.isServing);
    if (site.ledger.isQuorum(serving)) return;
    const sids = odd.map(({ sid }) => sid).join(" and ");
    throw new Violation("the others serve", `no quorum does after a mistake on server ${sids}`);
  };
}
