/** The faults of a contention, drawn from a seed. Most of them last about as long as a lease. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Random } from "../../../src/base/index.ts";
import type { TestEnsemble } from "../../support/ensemble/test-ensemble.ts";
import { freezeProcess } from "../../support/freeze-process.ts";
import { pick, weighted } from "../../support/random/random-choices.ts";
import { SESSION_MS, type Contender } from "./contender.ts";
import type { Referee } from "./referee.ts";

export interface Arena {
  readonly ensemble: TestEnsemble;
  readonly contenders: readonly Contender[];
  readonly referee: Referee;
}

export interface Fault {
  readonly name: string;
  /** The contender that keeps its holds meanwhile. */
  readonly victim: Contender;
  readonly strike: () => Promise<void>;
}

const WEIGHTS = [
  [3, "silence until the session ends"],
  [3, "silence"],
  [3, "freeze"],
  [1, "lost replies"],
  [0.5, "kill"],
  [1, "kill a server"],
  [1, "kill the leader"],
  [1, "freeze a server"],
  [1, "freeze the leader"],
] as const;

/** Draws a fault. With `endsLease`, it is one that is certain to end a lease of this library. */
export function drawFault(random: Random, arena: Arena, endsLease: boolean): Fault {
  const { ensemble, contenders, referee } = arena;
  const kind = endsLease ? WEIGHTS[0][1] : weighted<(typeof WEIGHTS)[number][1]>(random, WEIGHTS);
  const ours = contenders.filter(({ library }) => library === "ours");
  const victim = pick(random, kind === WEIGHTS[0][1] ? ours : contenders);
  // A lease ends between a half and one session timeout, and the session soon after that.
  const ms = Math.round(SESSION_MS * (0.4 + random.next()));
  const drawn = pick(random, ensemble.ids);
  const server = async () => (kind.endsWith("leader") ? ensemble.whenLed() : drawn);
  const silence = async (until: () => Promise<unknown>): Promise<void> => {
    victim.links.setSilent(true);
    await until();
    victim.links.setSilent(false);
  };
  const killServer = async (): Promise<void> => {
    const id = await server();
    await ensemble.kill(id);
    await sleep(ms / 2);
    await ensemble.startServer(id);
    await ensemble.whenServing();
  };
  const freezeServer = async (): Promise<void> => {
    const id = await server();
    await ensemble.pause(id);
    await sleep(ms);
    ensemble.resume(id);
  };
  const strikes: Record<typeof kind, () => Promise<void>> = {
    "silence until the session ends": () => silence(() => referee.whenEvaluated(victim.name)),
    silence: () => silence(() => sleep(ms)),
    "lost replies": () => silence(() => sleep(ms / 20).then(() => victim.links.reset())),
    async freeze() {
      const { pid } = await victim.peer();
      // The process of another library is replaced when it fails, which may be now.
      const thaw = await freezeProcess(pid).then(() => true, gone);
      await sleep(ms);
      if (thaw)
        await Promise.resolve()
          .then(() => process.kill(pid, "SIGCONT"))
          .catch(gone);
    },
    kill: () => victim.kill(),
    "kill a server": killServer,
    "kill the leader": killServer,
    "freeze a server": freezeServer,
    "freeze the leader": freezeServer,
  };
  return {
    name: `${kind} (${victim.name}, server ${drawn}, ${ms} ms)`,
    victim,
    strike: strikes[kind],
  };
}

function gone(error: unknown): false {
  if (["ESRCH", "ENOENT"].includes((error as NodeJS.ErrnoException).code ?? "")) return false;
  throw error;
}
