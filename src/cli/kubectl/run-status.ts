/** `kubectl ensemble status`: once, or at each change until it is stopped. */
import { setTimeout as sleep } from "node:timers/promises";
import { EnsembleError } from "../../base/index.ts";
import type { ClusterFlags } from "../../kube/index.ts";
import { attempt } from "../../kube/user/index.ts";
import { findEnsemble, readTarget, MemberPorts, readStatus } from "../../operator/inspect/index.ts";
import type { EnsembleStatus } from "../../operator/inspect/index.ts";
import { exitCodeOfState } from "../exit-code.ts";
import { readAccess } from "../shared/access/read-access.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output } from "../shared/output/output.ts";
import type { StatusFlags } from "../status/run.ts";
import { formatStatus } from "./format-status.ts";
import { stopSignalOf } from "./stop-signal.ts";

const PAUSE_MS = 2000;

export async function runStatus(
  name: string | undefined,
  flags: StatusFlags & ClusterFlags,
  deps: CommandDeps,
): Promise<void> {
  const target = await findEnsemble(name, flags, deps.env);
  const output = new Output(flags, deps);
  const ports = new MemberPorts(target);
  const show = (status: EnsembleStatus): void => {
    deps.setExitCode(exitCodeOfState(status.state));
    output.result(status, (result, paint) => {
      const lines = formatStatus(result, paint);
      return flags.watch === true ? [paint("weak", result.time), ...lines, ""] : lines;
    });
  };
  const first = await readStatus(target, ports, readAccess(flags, deps.env), deps.clock);
  show(first);
  if (flags.watch !== true) return;
  const stop = stopSignalOf(deps);
  const poll = async (): Promise<EnsembleStatus> =>
    readStatus(
      await readTarget(target.cluster, target.name),
      ports,
      readAccess(flags, deps.env),
      deps.clock,
    );
  let shown = fingerprintOf(first);
  while (await sleep(PAUSE_MS, true, { signal: stop }).catch(() => false)) {
    const status = await attempt(poll());
    if (status instanceof EnsembleError && status.code !== "notServing") throw status;
    const fingerprint = status instanceof EnsembleError ? status.message : fingerprintOf(status);
    if (fingerprint === shown) continue;
    if (status instanceof EnsembleError) output.remark(status.message);
    else show(status);
    shown = fingerprint;
  }
}

/** Returns the part of a status that changes neither with the load nor with the time. */
function fingerprintOf({ members, alerts, next, time: _time, ...rest }: EnsembleStatus): string {
  const rows = members.map(({ pod, role, state, restarts, node }) => [
    pod,
    role,
    state,
    restarts,
    node,
  ]);
  const names = alerts.map(({ alert, server }) => [alert, server]);
  const tenants = rest.tenants.map(({ name, state }) => [name, state]);
  // The advice for an alert is left out, because its values keep changing.
  return JSON.stringify([{ ...rest, tenants }, rows, names, alerts.length === 0 ? next : null]);
}
