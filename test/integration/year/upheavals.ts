/** Changes of the leader and of the members, restarts, and ends of the zxid counter, by counts. */
import { randomInt, type Random } from "../../../src/base/index.ts";
import { ZkError, type EnsembleClient } from "../../../src/client/index.ts";
import { zxidEpoch } from "../../../src/wire/index.ts";
import { eventually } from "../../support/eventually.ts";
import { connect } from "../../support/strict-client.ts";
import { whenVoting, type Stage } from "../faults/stage.ts";

/** This server never restarts, because a restart hides a leak. */
export const ELDER = 1;
/** Generous, because the machine may be busy. */
export const TIMEOUT_MS = 120_000;

/** The others change the leader too, so hand-overs come last and make up the rest. */
const IN_A_YEAR = { restarts: 200, reconfigurations: 200, counterEnds: 24, leaders: 1000 };
type Kind = keyof typeof IN_A_YEAR;

export class Upheavals {
  /** Only those that took effect. */
  readonly counts = { restarts: 0, reconfigurations: 0, counterEnds: 0, leaders: 0 };
  readonly #stage: Stage;
  readonly #random: Random;
  #epoch: number | undefined;

  constructor(stage: Stage, random: Random) {
    this.#stage = stage;
    this.#random = random;
  }

  /** Causes all that is due after so many years. */
  async ageTo(years: number): Promise<void> {
    const causes: Record<Kind, () => Promise<void>> = {
      restarts: () => this.#restart(),
      reconfigurations: () => this.#reconfigure(),
      counterEnds: () => this.#endCounter(),
      leaders: () => this.#handOver(undefined),
    };
    for (const kind of Object.keys(causes) as Kind[]) {
      const isDone = async (): Promise<boolean> => {
        if (this.counts[kind] >= Math.floor(IN_A_YEAR[kind] * years)) return true;
        await causes[kind]();
        await this.#settle();
        return false;
      };
      await eventually(`there have been enough ${kind}`, isDone, TIMEOUT_MS, 0);
    }
  }

  /** A leader has other metrics and other objects than a follower, so the measured one leads. */
  async letElderLead(): Promise<void> {
    const leads = async (): Promise<boolean> => {
      if ((await this.#stage.ensemble.whenLed()) === ELDER) return true;
      await this.#handOver(ELDER);
      await this.#settle();
      return false;
    };
    await eventually("the elder leads", leads, TIMEOUT_MS);
  }

  /** Runs `work` with a new client, and again if the client loses its connection or its session. */
  async withClient<T>(work: (client: EnsembleClient) => Promise<T>): Promise<T> {
    for (let left = 10; ; left--) {
      const options = { sessionTimeoutMs: 10_000, firstConnectTimeoutMs: TIMEOUT_MS };
      const client = await connect(this.#stage.ensemble.connectString(ELDER), options);
      try {
        return await work(client);
      } catch (error) {
        const code = error instanceof ZkError ? error.code : "";
        if (left === 0 || !["connectionLoss", "sessionExpired"].includes(code)) throw error;
      } finally {
        await client.close();
      }
    }
  }

  async #restart(): Promise<void> {
    const { ensemble } = this.#stage;
    const id = randomInt(this.#random, ELDER + 1, ensemble.ids.length + 1);
    if (!ensemble.isRunning(id)) throw new Error(`Server ${id} ended by itself`);
    await (this.#random.next() < 0.5 ? ensemble.kill(id) : ensemble.stop(id));
    await ensemble.startServer(id);
    this.counts.restarts += 1;
  }

  /** Takes a voter out, or makes it an observer, and brings it back. */
  async #reconfigure(): Promise<void> {
    const { ensemble, administrator } = this.#stage;
    const id = randomInt(this.#random, 1, ensemble.ids.length + 1);
    await administrator.change(this.#random.next() < 0.5 ? { removed: id } : { observer: id });
    await administrator.restoreMembers(TIMEOUT_MS);
    const done = (what: string): number => administrator.outcomes.get(`${what}: done`) ?? 0;
    this.counts.reconfigurations = done("change of members") + done("members made whole");
  }

  /** Writes until the leader begins a new epoch by itself. */
  async #endCounter(): Promise<void> {
    await this.withClient(async (client) => {
      const before = await epochOf(client);
      const hasEnded = async (): Promise<boolean> => {
        await Promise.all(Array.from({ length: 500 }, () => client.setData("/", "")));
        return (await epochOf(client)) !== before;
      };
      await eventually("the counter has ended", hasEnded, TIMEOUT_MS, 10);
    });
    this.counts.counterEnds += 1;
  }

  async #handOver(target: number | undefined): Promise<void> {
    const { ensemble, administrator } = this.#stage;
    const leader = await ensemble.whenLed();
    const others = ensemble.ids.filter((id) => id !== leader);
    await administrator.handOver(leader, target ?? others[randomInt(this.#random, 0, 2)]);
  }

  /** Waits until all vote, and counts a new leader. */
  async #settle(): Promise<void> {
    await whenVoting(this.#stage.ensemble, TIMEOUT_MS);
    const epoch = await this.withClient(epochOf);
    if (epoch !== (this.#epoch ?? epoch)) this.counts.leaders += 1;
    this.#epoch = epoch;
  }
}

async function epochOf(client: EnsembleClient): Promise<number> {
  return zxidEpoch((await client.setData("/", "")).mzxid);
}
