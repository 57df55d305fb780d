/** The admin command `accounts`: the identities that use a server most. ZooKeeper has none. */
import { mapInSteps, sortInSteps, type Steps } from "../../../base/index.ts";
import type { Account, Usage } from "../../accounts/index.ts";
import { refuseParameter } from "./admin-command.ts";
import type { AdminCommand, AnswerFields, CommandContext, CommandResult } from "./admin-command.ts";

const metrics: ReadonlyMap<string, keyof Usage> = new Map([
  ["connections", "connections"],
  ["watches", "watches"],
  ["requests", "requests"],
  ["bytes_in", "bytesIn"],
  ["bytes_out", "bytesOut"],
  ["delayed_requests", "delayedRequests"],
  ["refused_watches", "refusedWatches"],
  ["refused_sessions", "refusedSessions"],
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

function* rank(all: readonly Account[], metric: keyof Usage, top: number): Steps<AnswerFields> {
  // The usage goes on changing during the sort.
  const rows = yield* mapInSteps(all, (account) => ({ account, used: account.usage[metric] }));
  const ranked = yield* sortInSteps(rows, (left, right) => right.used - left.used);
  const accounts = yield* mapInSteps(ranked.slice(0, top), ({ account }) => describe(account));
  return { total: all.length, accounts };
}

function describe({ name, holder: { rule, limits }, usage }: Account): Record<string, unknown> {
  return {
    identity: name,
    rule,
    ...Object.fromEntries([...metrics].map(([field, metric]) => [field, usage[metric]])),
    limits: {
      requests_per_second: limits.requestsPerSecond,
      bytes_per_second: limits.bytesPerSecond,
      watches: limits.watches,
      connections: limits.connections,
    },
  };
}
