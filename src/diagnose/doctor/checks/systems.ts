/** Finds settings of the servers that do not suit the systems whose nodes are in the tree. */
import { gap, given, optional, warning, type Check, type Outcome } from "../check.ts";
import { UnavailableFact, type FoundSystem, type ServerFacts } from "../facts.ts";
import type { KnownSystem } from "../known-systems.ts";
import { propertiesOf, textOf } from "../settings.ts";

const PATHS_SHOWN_MAX = 3;

/** All installations of one system. */
interface Tenant extends KnownSystem {
  /** Such as "HBase (/hbase)". */
  readonly title: string;
  readonly sessions: readonly string[];
}

export const systems: Check = {
  name: "systems",
  passMessage: "the server settings suit all detected client systems",
  run: ({ servers, tree }) =>
    given([], tree, ({ systems: found, gaps }) => {
      const own = servers.filter(({ isForeign }) => !isForeign);
      return [
        ...tenantsOf(found).flatMap((tenant) => [
          ...evaluateSessions(tenant, own),
          ...own.flatMap((server) => evaluateWords(tenant, server)),
          ...own.flatMap((server) => evaluateBuffer(tenant, server)),
        ]),
        ...gaps.map((missing) => gap([], missing)),
      ];
    }),
};

function tenantsOf(found: readonly FoundSystem[]): Tenant[] {
  return Array.from(
    Map.groupBy(found, ({ system }) => system),
    ([system, all]) => {
      const paths = all.map(({ path }) => path).sort();
      const shown = paths.slice(0, PATHS_SHOWN_MAX).join(", ");
      const title = `${system.name} (${shown}${paths.length > PATHS_SHOWN_MAX ? ", …" : ""})`;
      return { ...system, title, sessions: all.flatMap(({ sessions }) => [...sessions]) };
    },
  );
}

/**
 * ZooKeeper keeps only the negotiated timeout. Below the maximum, that is what the client
 * requested. At the maximum, or without a session, the system's default is the best guess.
 */
function evaluateSessions(tenant: Tenant, servers: readonly ServerFacts[]): Outcome[] {
  const usualMs = tenant.session.timeoutMs;
  const grants = servers.flatMap((server) => grantsOf(tenant, server));
  const asked = grants.map(({ ms, isAtLimit }) => (isAtLimit ? Math.max(ms, usualMs) : ms));
  const askedMs = asked.length === 0 ? usualMs : Math.max(...new Set(asked));
  const unclear = grants.filter(({ ms, isAtLimit }) => isAtLimit && ms > usualMs);
  return [
    ...servers.flatMap((server) =>
      given(server, server.sessionTimeoutMaxMs, (maxMs) =>
        maxMs < askedMs ? [reportCappedTimeout(tenant, server, { askedMs, maxMs })] : [],
      ),
    ),
    ...unclear.map(({ server, ms }) => gap(server, unknownTimeout(tenant, ms))),
  ];
}

/** Returns the different timeouts that the system's sessions have on a server. */
function grantsOf({ sessions }: Tenant, server: ServerFacts) {
  const maxMs = optional(server.sessionTimeoutMaxMs);
  const { askedMs, timeoutsMs } = optional(server.connections) ?? {};
  const timeouts = askedMs ?? timeoutsMs;
  if (maxMs === undefined || timeouts === undefined) return [];
  const granted = new Set(sessions.flatMap((session) => timeouts.get(session) ?? []));
  return Array.from(granted, (ms) => ({
    server,
    ms,
    isAtLimit: askedMs === undefined && ms >= maxMs,
  }));
}

function reportCappedTimeout(
  tenant: Tenant,
  server: ServerFacts,
  { askedMs, maxMs }: { readonly askedMs: number; readonly maxMs: number },
): Outcome {
  const { title, session, onExpiry } = tenant;
  const requested = `${seconds(askedMs)}${askedMs === session.timeoutMs ? " by default" : ""}`;
  const cut = `${title} requests a session timeout of ${requested}, but gets ${seconds(maxMs)}`;
  const problem = `${cut}. When a session expires, ${onExpiry}`;
  return warning(server, problem, withPage(tenant, `Set maxSessionTimeout=${askedMs}`));
}

function unknownTimeout({ title, session }: Tenant, grantedMs: number): UnavailableFact {
  const granted = `${title} has a session timeout of ${seconds(grantedMs)}, the server's maximum`;
  return new UnavailableFact(
    `${granted}; it may have requested more`,
    `set maxSessionTimeout above its ${session.key ?? "session timeout"}`,
  );
}

function evaluateWords(tenant: Tenant, server: ServerFacts): Outcome[] {
  const { title, words } = tenant;
  if (words === undefined) return [];
  return given(server, server.refusedWords, (refused) => {
    const list = words.names.filter((word) => refused.includes(word)).join(", ");
    if (list === "") return [];
    const problem = `${title} cannot run ${list}, which ${words.neededBy} needs`;
    return [warning(server, problem, withPage(tenant, `Add ${list} to 4lw.commands.whitelist`))];
  });
}

function evaluateBuffer(tenant: Tenant, server: ServerFacts): Outcome[] {
  const { title, bufferBytes } = tenant;
  if (bufferBytes === undefined) return [];
  return given(server, propertiesOf(server), (settings) => {
    const limit = Number(textOf(settings, "jute.maxbuffer"));
    if (limit >= bufferBytes) return [];
    const lack = `${title} expects a jute.maxbuffer of ${bufferBytes}, but it is ${limit}`;
    const fix = `Start all servers with -Djute.maxbuffer=${bufferBytes}`;
    return [warning(server, `${lack}: a larger write drops its connection`, withPage(tenant, fix))];
  });
}

function withPage({ page }: Tenant, fix: string): string {
  return `${fix}; see 'ensemble docs develop/systems/${page}'`;
}

/** Not rounded to minutes, because the settings are compared. */
function seconds(ms: number): string {
  return `${ms / 1000} s`;
}
