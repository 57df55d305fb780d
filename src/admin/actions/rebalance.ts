/**
 * Evens out the clients of servers. Clients choose their next server, so it takes rounds:
 * the busy servers shed their surplus, and the clients are counted again when they are back.
 */
import { setTimeout as delay } from "node:timers/promises";
import { planShedding, totalClients } from "../../health/index.ts";
import { askServer } from "../index.ts";
import { postAdmin } from "./admin-access.ts";
import { ActionError, type ActionScope } from "./admin-context.ts";
import type { Server } from "./reach-servers.ts";

const ROUNDS_MAX = 30;
/** Give up after shedding this many clients per server without the emptiest gaining one. */
const FUTILE_MAX = 6;
const RECONNECT_TIMEOUT_MS = 10_000;
const POLL_INTERVAL_MS = 200;

export interface Balance {
  readonly server: Server;
  readonly before: number;
  clients: number;
  closed: number;
  /** Why it cannot shed clients. */
  problem: string | null;
}

/** Returns the clients that servers have reported, without the connection that asked. */
export function balancesOf(servers: readonly Server[]): Balance[] {
  return servers.map((server) => {
    const clients = (server.report.connections ?? 1) - 1;
    return { server, before: clients, clients, closed: 0, problem: null };
  });
}

/**
 * Updates `all` after each round. Returns why the clients are not even in the end, or null.
 * @throws ActionError if the first server refuses the caller.
 */
export async function rebalance(scope: ActionScope, all: Balance[]): Promise<string | null> {
  let futile = 0;
  for (let round = 0; planShedding(all).length > 0; round++) {
    if (futile >= FUTILE_MAX * all.length || round === ROUNDS_MAX) {
      return "clients keep returning to the busy servers; check their connection strings";
    }
    const total = totalClients(all);
    const emptiest = all.reduce((least, one) => (one.clients < least.clients ? one : least));
    const fewest = emptiest.clients;
    let closed = 0;
    for (const { server, percentage } of planShedding(all)) {
      if (server.problem === null) closed += await shed(scope, server, percentage, all);
    }
    const stopReason = await recount(scope, all, total);
    if (stopReason !== null) return stopReason;
    if (closed === 0) {
      const cannot = planShedding(all).some(({ server }) => server.problem !== null);
      return cannot ? "a busy server cannot shed clients" : "no session of a busy server can move";
    }
    if (total - totalClients(all) > closed / 2) return "most clients have not reconnected";
    futile = emptiest.clients > fewest ? 0 : futile + closed;
  }
  return null;
}

async function shed(scope: ActionScope, one: Balance, percentage: number, all: readonly Balance[]) {
  const { admin, isEnsemble } = one.server;
  if (admin === null) {
    one.problem = isEnsemble
      ? "its admin server is disabled (admin.enableServer)"
      : "it is a ZooKeeper server";
    return 0;
  }
  try {
    const body = { percentage, keep_local_sessions: true };
    const answer = await postAdmin(scope, admin, "shed_connections", { body });
    one.closed += answer.connections_shed;
    return answer.connections_shed;
  } catch (error) {
    if (!(error instanceof ActionError)) throw error;
    if (error.code === "notAllowed" && all.every(({ closed }) => closed === 0)) throw error;
    one.problem = error.message;
    return 0;
  }
}

/** Polls until `total` clients have reconnected, or times out. Returns any reason to stop. */
async function recount({ ensemble }: ActionScope, all: Balance[], total: number) {
  const { clock } = ensemble.options;
  const endMs = clock.monotonicMs() + RECONNECT_TIMEOUT_MS;
  do {
    await delay(POLL_INTERVAL_MS);
    for (const one of all) {
      const { address, options, report, name } = one.server;
      const answer = await askServer(address, options);
      if (!answer.ok || answer.value.mode !== report.mode) {
        return `server ${name} changed its role; 'status' shows the next step`;
      }
      one.clients = (answer.value.connections ?? 1) - 1;
    }
  } while (totalClients(all) < total && clock.monotonicMs() < endMs);
  return null;
}
