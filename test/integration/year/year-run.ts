/**
 * Twelve months. Each is a `FaultRun` with its recording clients and its checks, in which the crowd
 * and the upheavals take the place of faults. Then all comes to rest, and is measured.
 */
import { readdirSync, writeFileSync } from "node:fs";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { FolderStore, findRanges, openArchive } from "../../../src/backup/index.ts";
import { seededRandom } from "../../../src/base/index.ts";
import { complaintsOf } from "../../support/checks/complaints.ts";
import { eventually } from "../../support/eventually.ts";
import { openPlainNetwork } from "../../support/network/plain-network.ts";
import { findFreePorts } from "../../support/processes/ports.ts";
import { runCommand } from "../../support/processes/run-command.ts";
import { startServerProcess, type ServerProcess } from "../../support/processes/server-process.ts";
import { SUPER_LOGIN } from "../faults/administrator.ts";
import { FaultRun } from "../faults/fault-run.ts";
import { setStage, whenVoting, type Stage } from "../faults/stage.ts";
import { PARENTS } from "../faults/workload.ts";
import { Crowd, GUEST_PREFIX, LARGE_PATH } from "./crowd.ts";
import { DOCUMENTS_PATH, Documents } from "./documents.ts";
import { findRises, measure, type Levels } from "./levels.ts";
import { TENANT_SESSION_MS, Tenants } from "./tenants.ts";
import { TIMEOUT_MS, Upheavals } from "./upheavals.ts";

const MONTHS = 12;
const SESSIONS_IN_A_YEAR = 1_000_000;
/** Upheavals come after so many sessions. */
const SESSIONS_IN_A_STEP = 1000;
/** A guess at the most that a month takes at scale 1. It decides on the number of registers. */
const MONTH_MS = 300_000;
const NODE_FLAGS = ["--max-semi-space-size=8", "--inspect=127.0.0.1:0"];

export interface YearOptions {
  readonly seed: number;
  /** Multiplies all counts. */
  readonly scale: number;
  /** The least time that the year takes. The servers rest in a month that is done early. */
  readonly durationMs: number;
  /** The program's entry point. */
  readonly entry: string;
  readonly baseFolder: string;
  /** Called at the end of each month. */
  readonly report: (counts: Readonly<Record<string, number>>, levels: Levels) => void;
}

/** Returns the problems that were found, as sentences. @throws if the year cannot go on. */
export async function runYear(options: YearOptions): Promise<string[]> {
  const { entry, baseFolder } = options;
  const [metricsPort = 0] = await findFreePorts(1);
  const network = await openPlainNetwork();
  const tenantsFile = path.join(baseFolder, "tenants");
  const tenants = new Tenants(tenantsFile);
  const stage = await setStage(3, {
    network,
    baseFolder,
    hasDisks: false,
    timeoutMs: TIMEOUT_MS,
    nodeFlags: NODE_FLAGS,
    argsOf: ({ zooCfgPath }) => [entry, "server", zooCfgPath],
    settingsOf: (id) => ({
      syncLimit: 20,
      initLimit: 40,
      snapCount: 50_000,
      snapSizeLimitInKb: 6144,
      maxClientCnxns: 0,
      maxSessionTimeout: TENANT_SESSION_MS,
      "ensemble.tenants.file": tenantsFile,
      "metricsProvider.className":
        "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
      "metricsProvider.httpPort": metricsPort,
      "metricsProvider.httpHost": network.hostOf(id),
    }),
  });
  try {
    await whenVoting(stage.ensemble, TIMEOUT_MS);
    return await new Year(stage, tenants, options).run(metricsPort);
  } finally {
    await stage.ensemble.dispose();
  }
}

class Year {
  readonly #stage: Stage;
  readonly #options: YearOptions;
  readonly #tenants: Tenants;
  readonly #crowd: Crowd;
  readonly #upheavals: Upheavals;
  readonly #documents = new Documents();
  readonly #archive: string;

  constructor(stage: Stage, tenants: Tenants, options: YearOptions) {
    this.#tenants = tenants;
    this.#stage = stage;
    this.#options = options;
    this.#crowd = new Crowd(stage.ensemble.members, tenants, seededRandom(options.seed ^ 0xc0));
    this.#upheavals = new Upheavals(stage, seededRandom(options.seed));
    this.#archive = path.join(options.baseFolder, "archive");
  }

  async run(metricsPort: number): Promise<string[]> {
    const { seed, scale, durationMs, report } = this.#options;
    const { ensemble } = this.#stage;
    const [tenants, upheavals] = [this.#tenants, this.#upheavals];
    const archiver = await this.#startArchiver();
    await upheavals.withClient(async (client) => {
      await client.create(LARGE_PATH, Buffer.alloc(100_000));
      await client.create(DOCUMENTS_PATH);
    });
    await tenants.createCounters(ensemble);
    const months: Levels[] = [];
    const startMs = performance.now();
    let checked = 0;
    for (let month = 1; month <= MONTHS; month++) {
      tenants.rotate(ensemble);
      const { problems, history } = await new FaultRun(this.#stage, {
        seed: seed + month * 1000,
        durationMs: MONTH_MS * scale,
        hurt: () => this.#age(month, metricsPort),
      }).run();
      if (problems.length > 0) return problems.map((problem) => `Month ${month}: ${problem}`);
      checked += history.operations.length;
      await upheavals.withClient(async (client) => {
        for (const parent of PARENTS) await client.deleteSubtree(parent);
      });
      await sleep(Math.max(0, startMs + (durationMs * month) / MONTHS - performance.now()));
      if (archiver.hasExited()) return [`The archiver ended: ${await archiver.exited}`];
      const levels = await measure(ensemble, archiver, metricsPort);
      months.push(levels);
      const [sessions, { increments }] = [this.#crowd.sessionCount, tenants];
      const { refusals } = tenants.noisy;
      report({ month, sessions, ...upheavals.counts, checked, increments, refusals }, levels);
    }
    if (tenants.noisy.refusals === 0) return ["The noisy tenant never met its quota"];
    await this.#checkArchive(archiver);
    return [...findRises(months), ...complaintsOf(ensemble, ["ensemble"])];
  }

  /** Lets a month pass, and waits until nothing is left of its crowd. */
  async #age(month: number, metricsPort: number): Promise<void> {
    const { scale } = this.#options;
    const [crowd, upheavals] = [this.#crowd, this.#upheavals];
    const sessions = SESSIONS_IN_A_YEAR * scale;
    const steps = Math.ceil(sessions / MONTHS / SESSIONS_IN_A_STEP);
    let isCrowded = true;
    const stir = async (): Promise<void> => {
      for (let step = (month - 1) * steps; step < month * steps; step++) {
        const share = (step + 1) / (MONTHS * steps);
        while (isCrowded && crowd.sessionCount < (sessions * step) / (MONTHS * steps))
          await sleep(20);
        await upheavals.ageTo(share * scale);
        await upheavals.withClient((client) => this.#documents.ageTo(share, client));
      }
    };
    const visits = crowd.growTo((sessions * month) / MONTHS).finally(() => (isCrowded = false));
    let isStirred = true;
    const stirred = Promise.all([visits, stir()]).finally(() => (isStirred = false));
    const work = this.#tenants.workWhile(this.#stage.ensemble, () => isStirred);
    await Promise.all([stirred, work]).finally(() => crowd.stop());
    await upheavals.letElderLead();
    const isGone = async (): Promise<boolean> => {
      const { children } = await upheavals.withClient((client) => client.getChildren("/"));
      return !children.some((name) => name.startsWith(GUEST_PREFIX)) && crowd.isGone();
    };
    await eventually("the crowd's nodes and connections are gone", isGone, TIMEOUT_MS, 500);
    await this.#tenants.whenAtRest(this.#stage.ensemble, metricsPort);
  }

  #startArchiver(): Promise<ServerProcess> {
    const { entry, baseFolder: folder } = this.#options;
    const servers = this.#stage.ensemble.connectString();
    const authFile = path.join(folder, "archiver.auth");
    writeFileSync(authFile, `digest:${SUPER_LOGIN}\n`, { mode: 0o600 });
    const access = ["-s", servers, "--auth-file", authFile];
    const args = [...NODE_FLAGS, entry, "backup", "archive", this.#archive, ...access];
    return startServerProcess({
      name: "archiver",
      file: process.execPath,
      args,
      folder,
      clientPort: 0,
    });
  }

  /** Waits until the archive has the last write, and lets `backup verify` replay all of it. */
  async #checkArchive(archiver: ServerProcess): Promise<void> {
    const { mzxid } = await this.#upheavals.withClient((client) => client.setData("/", ""));
    const [name = ""] = readdirSync(this.#archive);
    const isArchived = async (): Promise<boolean> => {
      const ranges = findRanges(await openArchive(new FolderStore(this.#archive), name));
      return ranges.some(({ to }) => to.zxid >= mzxid);
    };
    await eventually("the last write is archived", isArchived, TIMEOUT_MS, 500);
    await archiver.stop();
    const verify = [this.#options.entry, "backup", "verify", this.#archive];
    await runCommand(process.execPath, verify, {
      timeoutMs: Math.ceil(TIMEOUT_MS * (1 + 4 * this.#options.scale)),
    });
  }
}
