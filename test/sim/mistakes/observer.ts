/** Tells each machine which replica has started on it, and the ledger which logs were too short. */
import { Replica } from "../../../src/server/replica/replica.ts";
import { runningProcess } from "../machine/process.ts";
import type { Ledger } from "./ledger.ts";
import type { Member } from "./member.ts";

let run:
  | { readonly members: readonly Member[]; readonly ledger: Pick<Ledger, "noteShortLog"> }
  | undefined;

export function observe(site: typeof run): void {
  run = site;
}

/** To be called once per thread. */
export function installObserver(): void {
  const start = Reflect.get(Replica.prototype, "start");
  Replica.prototype.start = function (this: Replica, election): void {
    const here = run?.members.find(({ machine }) => machine.process === runningProcess());
    here?.machine.takesPart(this);
    if (here?.volume.isShort === true) run?.ledger.noteShortLog();
    start.call(this, election);
  };
}
