/** Runs the shipped commands on a stopped server, and tells the ledger what a person has accepted. */
import { restoreInto } from "../../../src/backup/restore/restore-into.ts";
import { readServerForRestore } from "../../../src/backup/restore/restore-server.ts";
import { CodedError } from "../../../src/base/errors.ts";
import { loadServerConfig } from "../../../src/config/index.ts";
import { recoverServer, rejoinServer } from "../../../src/server/index.ts";
import { noKeys } from "../../../src/storage/index.ts";
import type { Process } from "../machine/process.ts";
import { configFile } from "../servers/server-machine.ts";
import type { Ledger } from "./ledger.ts";
import { DATA, HOME, writesOf, type Member, type Moment } from "./member.ts";
import type { Stage } from "./stage.ts";

const BACKUP = "/backup";
const load = () => loadServerConfig(configFile);

export class Commands {
  readonly #stage: Stage;
  readonly #members: readonly Member[];
  readonly #ledger: Ledger;

  constructor(stage: Stage, members: readonly Member[], ledger: Ledger) {
    this.#stage = stage;
    this.#members = members;
    this.#ledger = ledger;
  }

  /** Returns false if the command refuses, as do the others. */
  restore(member: Member, moment: Moment): boolean {
    const { disk } = member.machine;
    disk.wipe(BACKUP);
    for (const [path, bytes] of moment.backup.files) {
      if (path.startsWith(HOME)) disk.install(BACKUP + path.slice(DATA.length), bytes);
    }
    return this.#restore(member, BACKUP, moment);
  }

  undo(member: Member): boolean {
    const { aside } = member.facts;
    return typeof aside === "string" && this.#restore(member, aside, undefined);
  }

  recover(member: Member): boolean {
    const logger = this.#stage.loggerOf(member.sid);
    const report = this.#run(member, "recover", () => recoverServer(load(), true, logger));
    if (report === undefined) return false;
    member.lines = report.written?.membership ?? [];
    const kept = member.writesOnDisk("in use");
    this.#ledger.consent((path) => !kept.has(path));
    return true;
  }

  /** @param leader the server whose data the person means to keep. */
  rejoin(member: Member, leader: Member | undefined): boolean {
    const logger = this.#stage.loggerOf(member.sid);
    if (!this.#run(member, "rejoin", () => rejoinServer(load(), true, logger))) return false;
    const [own, kept] = [member.writesOnDisk("in use"), leader?.writesOnDisk("in use")];
    this.#ledger.consent((path) => own.has(path) && kept?.has(path) !== true);
    return true;
  }

  #restore(member: Member, source: string, moment: Moment | undefined): boolean {
    const zxid = moment?.zxid;
    const target =
      zxid === undefined ? ({ kind: "latest" } as const) : ({ kind: "zxid", zxid } as const);
    const request = `${source} ${moment?.backup.takenAtMs} ${zxid}`;
    const restored = { name: "", writes: new Set<string>(), moment };
    const read = async (): ReturnType<typeof readServerForRestore> => {
      const { isSnapshotOnly } = moment ?? {};
      const input = await readServerForRestore({ source, target, keys: noKeys, isSnapshotOnly });
      restored.writes = writesOf(input.tree);
      restored.name = input.isUndo
        ? `undo ${input.historyId}`
        : `${input.zxid} ${input.tree.digest}`;
      return input;
    };
    const own = member.writesOnDisk("in use");
    const done = this.#run(member, `restore ${request}`, ({ clock }) => {
      return restoreInto({
        ...{ dataDir: DATA, dataLogDir: DATA, request, read, clock },
        logger: this.#stage.loggerOf(member.sid),
        role: member.isAlone ? "sole-voter" : "voter",
        wantedAsItIs: moment === undefined ? source.slice(DATA.length + 1) : null,
        confirm: () => Promise.resolve(),
        keepOthersOut: () => Promise.resolve(),
      });
    });
    if (done === undefined) return false;
    member.setFacts({
      recorded: new Set(),
      aside: done.aside,
      ...(!done.isPutBack && { restored }),
    });
    // To restore over the last copy in use is to restore all voters that have it.
    const left = this.#members.map((one) => one.writesOnDisk("in use"));
    this.#ledger.consent((path) => own.has(path) && !left.some((writes) => writes.has(path)));
    this.#ledger.noteRestores();
    return true;
  }

  #run<T>(member: Member, name: string, command: (process: Process) => Promise<T>): T | undefined {
    this.#stage.note(member.sid, `ADMIN runs ${name}`);
    try {
      return this.#stage.run(command, member.machine.disk);
    } catch (error) {
      if (!(error instanceof CodedError)) throw error;
      this.#stage.note(member.sid, "ADMIN is refused:", error);
      return undefined;
    }
  }
}
