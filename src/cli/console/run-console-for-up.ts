/** The console that `ensemble up` starts and controls through standard input. */
import { once } from "node:events";
import { createInterface } from "node:readline";
import { setTimeout as delay } from "node:timers/promises";
import type { TargetEnsemble } from "../../admin/index.ts";
import { errnoOf, EnsembleError } from "../../base/index.ts";
import { EnsembleContext } from "../../console/index.ts";
import type { ConsoleConfig } from "../../operator/index.ts";
import { connectByFlags } from "../shared/access/connect.ts";
import { loginName } from "../shared/access/login-name.ts";
import { targetByFlags } from "../shared/access/member-flags.ts";
import type { ConsoleDeps, ConsoleFlags } from "./console-options.ts";
import { serveEnsemble } from "./serve-ensemble.ts";

/** Shutdown timeout. The members exit with `ensemble up`, so pending requests may hang. */
const ORPHAN_MS_MAX = 2000;

export async function runConsoleForUp(flags: ConsoleFlags, deps: ConsoleDeps): Promise<void> {
  const lines = createInterface(deps.stdin);
  const ended = once(lines, "close");
  const members = new Members(flags, deps);
  const orders = await new Promise<ConsoleConfig | null>((resolve) => {
    lines.once("close", () => resolve(null));
    lines.on("line", (line) => {
      const next = JSON.parse(line) as ConsoleConfig;
      members.replace(next.servers);
      resolve(next);
    });
  });
  if (orders === null) return;
  const { name, login, token, port, logFile } = orders;
  const auth = [{ scheme: "digest", auth: login }];
  const ensemble = new EnsembleContext({
    name,
    target: members,
    checksAs: { auth },
    clock: deps.clock,
    adminLogins: () => ({ auth }),
    connect: () => connectByFlags(members.flags, {}, { auth }),
  });
  const serving = serveEnsemble(
    { ensemble, caller: { name: loginName(), lacks: {} }, token },
    { values: true, ...(port !== null && { port: String(port) }) },
    {
      ...deps,
      createLogger: ({ level }) => deps.createLogger({ file: logFile, level }),
      onStopSignal: (stop) => {
        deps.onStopSignal(stop);
        void ended.then(stop);
      },
    },
  ).catch((cause: unknown) => {
    if (!(cause instanceof EnsembleError) || errnoOf(cause.cause) !== "EADDRINUSE") throw cause;
    const message = `port ${String(port)} is in use; choose another with --console-port`;
    throw new EnsembleError("refused", message, { cause });
  });
  await Promise.race([serving, ended.then(() => delay(ORPHAN_MS_MAX))]);
}

/** The latest member list. Ignores credentials in the environment, meant for other ensembles. */
class Members implements TargetEnsemble {
  readonly #deps: Pick<ConsoleDeps, "env" | "clock">;
  #flags: ConsoleFlags;
  #target: TargetEnsemble;

  constructor(flags: ConsoleFlags, { clock }: ConsoleDeps) {
    this.#deps = { env: {}, clock };
    this.#flags = flags;
    this.#target = targetByFlags(flags, this.#deps);
  }

  get flags(): ConsoleFlags {
    return this.#flags;
  }

  get options(): TargetEnsemble["options"] {
    return this.#target.options;
  }

  get doctor(): string {
    return this.#target.doctor;
  }

  readonly find: TargetEnsemble["find"] = () => this.#target.find();

  replace(server: string): void {
    this.#flags = { ...this.#flags, server };
    this.#target = targetByFlags(this.#flags, this.#deps);
  }
}
