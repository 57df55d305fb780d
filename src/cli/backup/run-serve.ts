/** `ensemble backup serve`: serves a point in time to clients, read-only. */
import { clearMembers, readTreeAt } from "../../backup/index.ts";
import { EnsembleError } from "../../base/index.ts";
import { loadFile, type ServerConfig } from "../../config/index.ts";
import { readPort } from "../shared/option-values.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output } from "../shared/output/output.ts";
import { printingLogger } from "../shared/printing-logger.ts";
import { chooseEnsemble } from "./choose-ensemble.ts";
import { describeRecoveryPoint, toShownPoint } from "./recovery-point-text.ts";
import { openArchiveStore } from "./open-archive-store.ts";
import { readTarget, type RecoveryTargetFlags } from "./read-target.ts";
import { watchStore } from "./watch-store.ts";

export interface ServeFlags extends RecoveryTargetFlags {
  readonly host: string;
  readonly port: string;
  readonly config?: string;
  readonly D?: readonly string[];
}

/** Resolves after a requested stop. */
export async function runServe(
  archive: string,
  flags: ServeFlags,
  deps: CommandDeps,
): Promise<void> {
  const { clock, onStopSignal } = deps;
  const output = new Output(flags, deps);
  const stopped = Promise.withResolvers<undefined>();
  onStopSignal(() => {
    stopped.resolve(undefined);
  });
  const { host } = flags;
  const port = readPort("--port", flags.port);
  const config = readConfig(flags, deps);
  const target = readTarget(flags, deps.clock);
  const stop = new AbortController();
  void stopped.promise.then(() => stop.abort());
  const store = await openArchiveStore(archive, flags, output, { signal: stop.signal });
  const ensemble = await chooseEnsemble(store, flags.ensemble, output, { target });
  const { tree, zxid, timeMs, warnings } = await watchStore(store, output, (watched) =>
    readTreeAt(watched, ensemble, target),
  );
  for (const warning of warnings) output.remark(`warning: ${warning}`);
  clearMembers(tree);
  const { TreeServer } = await import("../../server/index.ts");
  const server = await TreeServer.start({
    tree,
    host,
    port,
    config,
    clock,
    logger: printingLogger(output),
  });
  output.result(
    { ensemble, ...toShownPoint({ zxid, timeMs }), host, port: server.port, tls: server.tls },
    (served) => [
      `Serving ${ensemble} of ${describeRecoveryPoint(served)} at ${host}:${served.port}`,
      ...(served.tls === "off" ? [] : [`TLS is ${served.tls} at this port`]),
      "The server is read-only. Press Ctrl-C to stop",
    ],
  );
  await stopped.promise;
  server.stop();
}

/** The file may be a copy on another machine, so it needs no `myid`. */
function readConfig(
  { config: file, D = [] }: ServeFlags,
  { env }: CommandDeps,
): ServerConfig | undefined {
  if (file === undefined) {
    if (D.length > 0) throw new EnsembleError("usage", "-D needs --config");
    return undefined;
  }
  const { config, refusal, idProblem } = loadFile(file, { env, D });
  if (config !== null) return config;
  throw new EnsembleError("usage", refusal ?? idProblem ?? `Cannot use '${file}'`);
}
