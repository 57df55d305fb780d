/** Carries out the steps that `status` and the commands advise, word for word. */
import type { Status } from "../../../src/diagnose/status/status-result.ts";
import { Violation } from "../violation.ts";
import { HOME, linesOf, type Member } from "./member.ts";
import type { Site } from "./site.ts";

const STEPS_MAX = 12;

interface Advised {
  readonly site: Site;
  readonly status: Status;
  /** The end of the step, which has the command. */
  readonly text: string;
  /** The servers that `text` names. */
  readonly named: readonly Member[];
}

/** Returns false if the step cannot be carried out, so that a person would take another. */
type Action = (advised: Advised) => boolean;

/** A step without an action asks for a look or for patience. */
const steps: readonly (readonly [name: string, words: RegExp, action?: Action])[] = [
  [
    "rejoin",
    /: stop server .*, run 'ensemble rejoin zoo.cfg --accept-data-loss' there, .*/u,
    rejoin,
  ],
  [
    "recover",
    /: stop all servers, run 'ensemble recover zoo.cfg --accept-data-loss' on .*/u,
    recover,
  ],
  [
    "restart others",
    /^(?:or, )?to keep the data of .* then start them one at a time.*/u,
    restartOthers,
  ],
  ["recover", /^bring the lost disks back, or run 'ensemble recover zoo.cfg' on .*/u, recover],
  [
    "restore",
    /^(?:or, )?to keep the data of .*: stop the other voters, run 'ensemble restore .*/u,
    restore,
  ],
  [
    "undo",
    /^(?:or, )?to keep the data of .*: stop the other voters, run the 'To undo it' .*/u,
    restore,
  ],
  [
    "correct lines",
    /^take .* out of the clients' connection strings, or correct its server.N lines/u,
    correctLines,
  ],
  ["correct lines", /^stop .* for former voters: set the leader's.*/u, correctLines],
  ["correct lines", /^stop .*, put its server.N lines back/u, correctLines],
  // Here, only a server that was started alone has closed ports.
  [
    "correct lines",
    /^open the quorum and election ports of .* to the other servers/u,
    correctLines,
  ],
  [
    "empty folder",
    /^put .* back; or move this one away, which discards any data that only it has/u,
    giveUpFolder,
  ],
  ["keep a foreign disk", /^if .* has the right disk, .* and follow its steps/u, keepForeignDisk],
  ["start", /^start .*; if it exits or is still loading data, check its log/u, start],
  ["restart", /^check the network of .*; restart it if it does not step down/u, restart],
  [
    "restore a backup",
    /^bring the lost disks back, or stop all servers, and restore a backup .*/u,
    restoreBackup,
  ],
  [
    "remove quarantine",
    /^check .*, because its data diverged from the quorum in the last hour.*remove the quarantine/u,
    removeQuarantine,
  ],
  [
    "warning",
    /EnsembleLeaderFlaps|EnsembleConnectionsRefused|, because it has quarantined corrupt files|, because it had a digest mismatch|: keep its files for a bug report|EnsembleFilesDeleted|EnsembleSessionsExpire/u,
  ],
  ["accept lost logs", /^bring the lost logs back, or accept the loss .*/u, acceptLostLogs],
  ["begin early", /^or, to go on without .*: create the empty file 'initialize'/u],
  ["begin empty", /^or, to begin with an empty tree/u],
  ["unproven", /^check that no write is missing/u],
  ["short log", /^unless you restored a hot copy/u],
  ["wait", /^wait (?:for|until) /u],
  [
    "look",
    /^check (?:that .* reaches|the disk|the network between)|^if the cause is still unclear/u,
  ],
];

/** Follows the advice until `status` is WELL. */
export function followAdvice(site: Site): void {
  for (let count = 0; ; count++) {
    const status = site.settle();
    if (status.state === "well") break;
    if (count === STEPS_MAX) {
      throw new Violation("the advice leads to WELL", `it is still: ${status.next.join("; ")}`);
    }
    takeStep(site, status);
  }
  if (site.members.every(({ isAlone }) => !isAlone)) return;
  // The last step of a recovery, in docs/operate/recovery.md.
  site.stage.note(0n, "ADMIN puts the old configuration back");
  for (const member of site.members) member.hold();
  for (const member of site.members) member.configure(linesOf(site.members));
  site.expectWell("a recovered ensemble gets its voters back");
}

export function takeStep(site: Site, status: Status): void {
  const { stage } = site;
  const known = status.next.map((step) => {
    stage.note(0n, "ADVICE", step);
    const found = steps.find(([, words]) => words.test(step));
    if (found === undefined) throw new Violation("the advice is understood", step);
    const [name, words, action] = found;
    return { name, action, text: words.exec(step)?.[0] ?? "" };
  });
  for (const { name, action, text } of stage.some(known)) {
    if (action === undefined) continue;
    const named = Array.from(text.matchAll(/10\.0\.0\.(\d):/gu), ([, sid = ""]) =>
      site.member(sid),
    );
    stage.note(0n, "ADMIN takes", name, text);
    const isTaken = action({ site, status, text, named });
    stage.count(`step ${name}${isTaken ? "" : " refused"}`);
    if (isTaken) return;
  }
  stage.count("step wait");
}

function rejoin({ site, status, text, named }: Advised): boolean {
  const leader = status.leader === null ? undefined : site.member(status.leader);
  const done = named.map((member) => {
    member.hold();
    const isDone = site.commands.rejoin(member, leader);
    if (text.includes("give it the leader's server.N lines")) member.configure(leader!.lines);
    member.release();
    return isDone;
  });
  return done.includes(true);
}

function recover({ site, named: [survivor] }: Advised): boolean {
  const { members, commands } = site;
  for (const member of members) member.hold();
  const isDone = survivor !== undefined && commands.recover(survivor);
  for (const member of isDone ? members.filter((one) => one !== survivor) : []) {
    if (member.historyFiles.length > 0) commands.rejoin(member, survivor);
    member.configure(survivor!.lines, "explicit");
  }
  for (const member of members) member.release();
  return isDone;
}

function restore(advised: Advised): boolean {
  const { site, text } = advised;
  const sids = text.slice(0, text.indexOf("), a restore to ")).matchAll(/10\.0\.0\.(\d):/gu);
  const kept = Array.from(sids, ([, sid = ""]) => site.member(sid));
  const moment = kept[0]?.facts.restored?.moment;
  const others = site.members.filter((member) => !kept.includes(member));
  for (const member of others) member.hold();
  const done = others.map((member) => {
    return moment === undefined
      ? site.commands.undo(member)
      : site.commands.restore(member, moment);
  });
  for (const member of others) member.release();
  if (done.includes(true)) return true;
  return text.includes("failing that") && recover({ ...advised, named: advised.named.slice(-1) });
}

function restartOthers(advised: Advised): boolean {
  const { site, named } = advised;
  const others = site.members.filter((member) => !named.includes(member));
  for (const member of others) member.hold();
  site.startInOrder(others);
  site.settle();
  return named[0]!.machine.isServing || recover(advised);
}

function acceptLostLogs(advised: Advised): boolean {
  const { site, named } = advised;
  for (const member of site.members) member.hold();
  const kept = named[0]!.writesOnDisk("in use");
  site.ledger.consent((path) => !kept.has(path));
  for (const member of site.members) member.initialize();
  site.startInOrder([...named, ...site.members.filter((member) => !named.includes(member))]);
  site.settle();
  return named[0]!.machine.isServing || recover(advised);
}

function restoreBackup({ site }: Advised): boolean {
  const { stage, members, commands, backups } = site;
  for (const member of members) member.hold();
  // The command advises this flag for a backup without a log.
  const isDone = [false, true].some((isSnapshotOnly) => {
    return stage.some(backups).some(({ image: backup }) => {
      const moment = { backup, zxid: undefined, isSnapshotOnly };
      return members.every((member) => commands.restore(member, moment));
    });
  });
  for (const member of members) member.release();
  return isDone;
}

function correctLines({ site, status, text, named }: Advised): boolean {
  const leader = status.leader === null ? undefined : site.member(status.leader);
  const isUsable = leader?.lines.length === site.members.length;
  for (const member of named) {
    member.hold();
    if (text.includes("activeConfig")) member.machine.disk.wipe(`${HOME}/activeConfig`);
    member.configure(isUsable ? leader.lines : linesOf(site.members));
    member.release();
  }
  return true;
}

function giveUpFolder(advised: Advised): boolean {
  const { site, status, named } = advised;
  const own = new Set(named.flatMap((member) => [...member.writesOnDisk("anywhere")]));
  const kept =
    status.leader === null ? undefined : site.member(status.leader).writesOnDisk("in use");
  site.ledger.consent((path) => own.has(path) && kept?.has(path) !== true);
  return emptyFolder(advised);
}

function keepForeignDisk(advised: Advised): boolean {
  const { site, named } = advised;
  const kept = named[0]!.writesOnDisk("in use");
  site.ledger.consent((path) => !kept.has(path));
  for (const member of site.members) member.hold();
  for (const member of site.members.filter((one) => one !== named[0])) {
    site.ledger.byHand(() => member.putImage());
  }
  return recover(advised);
}

function emptyFolder({ site, named }: Advised): boolean {
  for (const member of named) {
    member.hold();
    site.ledger.byHand(() => member.putImage());
    member.release();
  }
  return true;
}

/** Who removes such a folder has looked at it, and gives up what only it has. */
function removeQuarantine(advised: Advised): boolean {
  const { site, named } = advised;
  const stored = (): string[] => site.members.flatMap((one) => [...one.writesOnDisk("anywhere")]);
  const before = new Set(stored());
  for (const { machine } of named) machine.disk.wipe(`${HOME}/quarantine-`);
  const after = new Set(stored());
  site.ledger.discard((path) => before.has(path) && !after.has(path));
  return restart(advised);
}

function start(advised: Advised): boolean {
  const { message } = advised.named[0]?.refusal ?? {};
  if (message === undefined) return restart(advised);
  if (message.includes("'ensemble rejoin zoo.cfg --accept-data-loss'")) return rejoin(advised);
  if (/no other server/iu.test(message))
    return correctLines({ ...advised, status: { ...advised.status, leader: null } });
  // Nobody knows whether the logs are complete.
  if (message.includes("but no snapshot to start from")) return emptyFolder(advised);
  throw new Violation("the advice is understood", message);
}

function restart({ named }: Advised): boolean {
  for (const member of named) {
    member.hold();
    member.release();
  }
  return true;
}
