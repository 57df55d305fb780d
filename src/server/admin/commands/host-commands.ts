/**
 * The admin command `host`, for `ensemble doctor`: the server's machine, its process and its
 * settings, also while it does not serve. ZooKeeper has no such command.
 */
import { getHeapStatistics } from "node:v8";
import { toSnakeCase, type HostReport, type HostAnswer } from "../../../admin/index.ts";
import { generalWarning, mayProtect, quorumConfigOf, showEntry } from "../../../config/index.ts";
import { formatQuorumConfig } from "../../../wire/index.ts";
import { PauseMonitor, readHost, residentBytes } from "../../host/index.ts";
import { showPaths } from "../../metrics/index.ts";
import type { ServerFacts } from "../server-facts.ts";
import type { AdminCommand, CommandContext, CommandResult } from "./admin-command.ts";

export function createHostCommands(facts: ServerFacts): AdminCommand[] {
  const { clock } = facts;
  const watch = PauseMonitor.start(clock, () => facts.mode !== null);
  // Callers at the same time share one round of lookups and probes.
  let reading: Promise<HostReport> | undefined;
  const run = async ({ rights }: CommandContext): Promise<CommandResult> => {
    const askedAtMs = clock.wallMs();
    const { config, sid, settings } = facts;
    const members = config.replicated
      ? (facts.parts?.ensemble.active ?? quorumConfigOf(config))
      : null;
    const own = { ...config, servers: members?.servers ?? config.servers };
    reading ??= readHost(own, askedAtMs).finally(() => (reading = undefined));
    const host = await reading;
    const pending = settings.awaitingRestart.filter(mayProtect);
    const warnings = settings.newest.warnings.concat(
      pending.map((key) => generalWarning("no_effect", `${key}: its change awaits a restart`)),
    );
    const answer: HostAnswer = {
      serverId: Number(sid),
      askedAtMs,
      answeredAtMs: clock.wallMs(),
      host,
      process: describeProcess(facts, watch),
      members: members && formatQuorumConfig(members),
      settings: [...settings.texts].map(([key, value]) => ({
        key,
        value: rights.showSetting(...showEntry({ key, value, line: 0 })),
      })),
      warnings: warnings.map(({ message }) => message),
      codedWarnings: warnings,
      ...(facts.mode !== null && {
        busyParents: showPaths(facts.tree.busyParents, rights.showPath),
      }),
    };
    return { data: toSnakeCase(answer) };
  };
  return [{ names: ["host"], needsServer: false, run }];
}

function describeProcess({ parts }: ServerFacts, watch: PauseMonitor): HostAnswer["process"] {
  watch.poll();
  const syncs = parts?.storage.stats.syncMs;
  return {
    residentBytes: residentBytes(),
    heapLimitBytes: getHeapStatistics().heap_size_limit,
    pauseMs: watch.pauseMs,
    clockJumpMs: watch.clockJumpMs,
    syncP99Ms: syncs === undefined || syncs.count === 0 ? null : syncs.quantile(0.99),
  };
}
