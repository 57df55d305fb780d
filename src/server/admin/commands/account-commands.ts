/** The admin command `accounts`: the identities that use a server most. ZooKeeper has none. */
import { mapInSteps, sortInSteps, type Steps } from "../../../base/index.ts";
import type { Account } from "../../accounts/index.ts";
import { refuseParameter } from "./admin-command.ts";
import type { AdminCommand, AnswerFields, CommandContext, CommandResult } from "./admin-command.ts";

type Metric = (account: Account) => number;

const metrics = new Map<string, Metric>([
  ["connections", ({ usage }) => usage.connections],
  ["watches", ({ usage }) => usage.watches],
  ["requests", ({ usage }) => usage.requests],
  ["bytes_in", ({ usage }) => usage.bytesIn],
  ["bytes_out", ({ usage }) => usage.bytesOut],
  ["busy_ms", ({ share }) => Math.round(share.busyMs)],
  ["delayed_requests", ({ usage }) => usage.delayedRequests],
  ["refused_watches", ({ usage }) => usage.refusedWatches],
  ["refused_sessions", ({ usage }) => usage.refusedSessions],
]);

export const accountCommands: readonly AdminCommand[] = [
  { names: ["accounts"], isStatusTrusted: true, run: listAccounts },
];

function listAccounts({ facts, parameters }: CommandContext): CommandResult {
  const by = parameters.get("by") ?? "requests";
  const top = parameters.get("top") ?? "100";
  const metric = metrics.get(by);
  if (metric === undefined) {
    return refuseParameter("by", `one of ${[...metrics.keys()].join(", ")}`, by);
  }
  if (!/^[1-9]\d{0,3}$/u.test(top)) {
    return refuseParameter("top", "a whole number from 1 to 9999", top);
  }
  return { gather: rank(facts.clients.accounts.all, metric, Number(top)) };
}

function* rank(all: readonly Account[], metric: Metric, top: number): Steps<AnswerFields> {
  // The usage goes on changing during the sort.
  const rows = yield* mapInSteps(all, (account) => ({ account, used: metric(account) }));
  const ranked = yield* sortInSteps(rows, (left, right) => right.used - left.used);
  const accounts = yield* mapInSteps(ranked.slice(0, top), ({ account }) => describe(account));
  return { total: all.length, accounts };
}

function describe(account: Account): Record<string, unknown> {
  const { rule, limits } = account.holder;
  return {
    identity: account.name,
    rule,
    ...Object.fromEntries([...metrics].map(([field, metric]) => [field, metric(account)])),
    limits: {
      requests_per_second: limits.requestsPerSecond,
      bytes_per_second: limits.bytesPerSecond,
      watches: limits.watches,
      connections: limits.connections,
    },
  };
}
