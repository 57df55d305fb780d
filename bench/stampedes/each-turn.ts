/** Runs operations or reports one after another on a large server, and times the turns of each. */
import { createHash } from "node:crypto";
import { rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { messageOf } from "../../src/base/index.ts";
import type { ZooCfg } from "../../test/support/ensemble/member-layout.ts";
import type { TestEnsemble } from "../../test/support/ensemble/test-ensemble.ts";
import { findFreePorts } from "../../test/support/processes/ports.ts";
import { openSessions, type Address } from "../loads/sessions.ts";
import { formatCount } from "../numbers.ts";
import type { RawConnection } from "../raw-connection.ts";
import { encodeDigestAuth, encodeSetWatches } from "../raw-frames.ts";
import { HERD, treeWithEverything } from "./first-tree.ts";
import { longestTurnMs, withServers, type Setup } from "./servers.ts";

/** A running server. */
export interface Stage {
  readonly address: Address;
  readonly adminPort: number;
  readonly metricsPort: number;
  /** A superuser's session. */
  readonly session: RawConnection;
}

/** The items by name. Each resolves when it is over, with a remark if it was refused. */
export type Survey = ReadonlyMap<string, (stage: Stage) => Promise<string | undefined>>;

type Trial = Pick<Setup, "built" | "folder"> & { readonly size: number };

/** All other sizes are in proportion to this one. */
export const USUAL_SESSIONS = 10_000;
export const SUPER_LOGIN = "super:bench";
export const FAILED = "failed";
const SESSIONS_PER_CLIENT = 10;
const SESSIONS_PER_TENANT = 100;
const WATCHES_EACH = 100;
const HOUR_MS = 3_600_000;

/** Returns the cell of each item: its longest turn, in ms. */
export async function timeEach(survey: Survey, trial: Trial): Promise<Map<string, string>> {
  const [adminPort = 0, metricsPort = 0] = await findFreePorts(2);
  const tenantsFile = path.join(trial.folder, `tenants-${adminPort}`);
  const tenants = Array.from({ length: Math.ceil(trial.size / SESSIONS_PER_TENANT) }, (_, at) => {
    return `t${at}.path=/teams/t${at}\nt${at}.password=secret-${at}\nt${at}.znodes=10\n`;
  });
  writeFileSync(tenantsFile, tenants.join(""), { mode: 0o600 });
  const config = settingsOf(adminPort, metricsPort, tenantsFile);
  const tree = treeWithEverything(trial.size, HOUR_MS);
  try {
    return await withServers({ ...trial, count: 1, tree, config, properties: {} }, async (one) => {
      const { host, ports } = one.member(1);
      const address = { host, port: ports.client };
      const session = await connectClients(address, Math.ceil(trial.size / SESSIONS_PER_CLIENT));
      return timeItems(survey, one, { address, adminPort, metricsPort, session });
    });
  } finally {
    rmSync(tenantsFile);
  }
}

function settingsOf(adminPort: number, metricsPort: number, tenantsFile: string): ZooCfg {
  const digest = createHash("sha1").update(SUPER_LOGIN).digest("base64");
  return {
    "DigestAuthenticationProvider.superDigest": `super:${digest}`,
    "admin.enableServer": true,
    "admin.serverAddress": "127.0.0.1",
    "admin.serverPort": adminPort,
    "metricsProvider.className":
      "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
    "metricsProvider.httpHost": "127.0.0.1",
    "metricsProvider.httpPort": metricsPort,
    "ensemble.tenants.file": tenantsFile,
    "ensemble.clickhouse": true,
    extendedTypesEnabled: true,
  };
}

/** Opens sessions with watches, and returns one more, of a superuser. */
async function connectClients(address: Address, count: number): Promise<RawConnection> {
  const [superuser, ...watchers] = await openSessions([address], count + 1);
  if (superuser === undefined) throw new Error("No session was opened");
  superuser.write(encodeDigestAuth(SUPER_LOGIN));
  for (const [client, watcher] of watchers.entries()) {
    const paths = Array.from({ length: WATCHES_EACH }, (_, at) => `${HERD}/absent-${client}-${at}`);
    await watcher.succeedAll(1, () => encodeSetWatches(1, paths));
  }
  return superuser;
}

async function timeItems(survey: Survey, ensemble: TestEnsemble, stage: Stage) {
  const cells = new Map<string, string>();
  // The turns of the preparation must be in the log before the first item begins.
  await longestTurnMs(ensemble, 0);
  for (const [name, run] of survey) {
    const fromMs = Date.now();
    try {
      const remark = await run(stage);
      const turnMs = await longestTurnMs(ensemble, fromMs);
      const time = turnMs === 0 ? "below 5" : formatCount(turnMs);
      cells.set(name, remark === undefined ? time : `${time} (${remark})`);
    } catch (error) {
      console.error(`stampedes: ${name}: ${messageOf(error)}`);
      cells.set(name, FAILED);
    }
  }
  return cells;
}
