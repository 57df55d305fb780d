/**
 * Members are replaced one by one, each by an empty server with its id and other ports on its
 * machine. The newcomer can then listen at the retired address, which old votes still name. The
 * machines are busy, so every process pauses at random.
 */
import { INVITATION_VERSION } from "../../../src/wire/index.ts";
import { Violation } from "../violation.ts";
import { DATA, Member, linesOf } from "./member.ts";
import { observe } from "./observer.ts";
import { expectServing, reconfigure } from "./retirement.ts";
import type { Site } from "./site.ts";

export function replaceInPlace(site: Site): void {
  const { stage, members, ledger } = site;
  const [first, ...retired] = members as [Member, ...Member[]];
  const fresh = retired.map(({ sid }) => new Member(sid, stage));
  const lines = linesOf(members);
  site.quieten();
  for (const member of members) member.hold();
  for (const member of members) member.isChangeable = true;
  site.form();
  observe({ members: [...members, ...fresh], ledger });
  const pause = (): void => {
    const { machine } = stage.pick([...members, ...fresh]);
    machine.freeze();
    stage.scheduler.after(stage.pick([5, 20, 60, 300]), () => {
      machine.thaw();
      stage.scheduler.after(stage.between(1, 30), pause);
    });
  };
  pause();
  lines[0] = lines[0]!.replace("=10.0.", "=10.9.");
  reconfigure(site, first, { leaving: [], line: lines[0] });
  for (const [index, next] of fresh.entries()) {
    const line = lines[index + 1]!.replace("2888:3888", "2898:3898");
    lines[index + 1] = line;
    retired[index]!.hold();
    reconfigure(site, first, { leaving: [next.sid] }, 0);
    next.putImage();
    next.machine.disk.install(`${DATA}/myid`, `${next.sid}\n`);
    next.isChangeable = true;
    next.configure([...lines]);
    next.release();
    const invitation = { joining: new Map(), leaving: [], all: undefined, line };
    for (let tries = 0; tries < 20 && !next.machine.isServing; tries++) {
      site.writers.visit(first, [
        { kind: "reconfig", ...invitation, fromVersion: INVITATION_VERSION },
      ]);
      stage.until(() => next.machine.isServing, 400);
    }
    expectServing(site, [next], "a new machine joins");
    stage.wait(400);
    const { host } = next.machine;
    if (!stage.network.isListening({ host, port: 3898 }))
      throw new Violation("a new machine joins", "it listens at the retired member's address");
    reconfigure(site, first, { leaving: [], line });
    stage.count("replacement in place");
  }
  for (const member of fresh) member.crash(false);
}
