/** Runs `status`: once, or until it is stopped. */
import { setTimeout as delay } from "node:timers/promises";
import type { TargetEnsemble } from "../../admin/index.ts";
import { parsePort, wrongValue } from "../../base/index.ts";
import type { ServerAddress } from "../../client/index.ts";
import {
  askArchiver,
  gatherForUser,
  evaluateStatus,
  isCallerRejected,
  type Status,
} from "../../diagnose/index.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output, type OutputFlags, type Paint } from "../shared/output/output.ts";
import { untilStopped } from "../shared/output/until-stopped.ts";
import { formatStatus } from "./format-status.ts";
import { exitCodeOfState } from "../exit-code.ts";

export interface StatusFlags extends OutputFlags {
  readonly watch?: boolean;
  readonly archiver?: string;
}

const PAUSE_MS = 1000;

/** Prints the status, and sets the exit code by the last one. */
export async function showStatus(
  target: TargetEnsemble,
  flags: StatusFlags,
  deps: CommandDeps,
): Promise<void> {
  const output = new Output(flags, deps);
  const archivers = readArchivers(flags.archiver);
  const poll = async (): Promise<Status> => {
    const observation = await gatherForUser(await target.find(), target.options);
    const alerts = await Promise.all(archivers.map((one) => askArchiver(one, target.options)));
    const status = evaluateStatus(observation, target.doctor, alerts.flat());
    deps.setExitCode(exitCodeOfState(status.state, isCallerRejected(status.members)));
    return status;
  };
  if (flags.watch !== true) {
    output.result(await poll(), formatStatus);
    return;
  }
  let shown = "";
  const follow = async (): Promise<never> => {
    for (;;) {
      const status = await poll();
      const time = new Date(deps.clock.wallMs()).toISOString();
      if (fingerprintOf(status) !== shown) output.result({ time, ...status }, formatWithTime);
      shown = fingerprintOf(status);
      await delay(PAUSE_MS);
    }
  };
  await Promise.race([follow(), untilStopped(deps)]);
}

function readArchivers(text: string | undefined): ServerAddress[] {
  return (text?.split(",") ?? []).map((one) => {
    const [, inBrackets, plain, digits = ""] =
      /^(?:\[([^\]]+)\]|([\w.-]+)):(\d+)$/u.exec(one) ?? [];
    const host = inBrackets ?? plain;
    const port = parsePort(digits);
    if (host !== undefined && port !== null) return { host, port };
    throw wrongValue("--archiver", one, "host:port, with the archiver's --health-port");
  });
}

function formatWithTime(status: Status & { readonly time: string }, paint: Paint): string[] {
  return [paint("weak", status.time), ...formatStatus(status, paint), ""];
}

/** Returns the part of a status that does not change with the load. */
function fingerprintOf({ reason, members, alerts, tenants }: Status): string {
  const rows = members.flatMap(({ name, role, problem }) => [name, role, problem]);
  rows.push(...tenants.flatMap(({ name, state }) => [name, state]));
  return [reason, ...rows, ...alerts.flatMap(({ alert, server }) => [alert, server])].join();
}
