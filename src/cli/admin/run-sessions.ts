/** Runs `sessions`, which lists the sessions of all servers, and `end-session`. */
import {
  SESSIONS_AT_ONCE_MAX,
  findSession,
  listClients,
  postAdmin,
} from "../../admin/actions/index.ts";
import type { AdminContext } from "../../admin/actions/index.ts";
import { countOf, formatCount, formatDuration, orDash, wrongValue } from "../../base/index.ts";
import { escapeLine } from "../../system/index.ts";
import { formatHex, isRanking, sortSessions } from "../../wire/index.ts";
import type { ListedSession, SessionOrder } from "../../wire/index.ts";
import { ExitCode } from "../exit-code.ts";
import { readCount } from "../shared/option-values.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output } from "../shared/output/output.ts";
import { formatTable } from "../shared/output/table.ts";
import { withEnsemble, type AdminFlags } from "./with-ensemble.ts";

export interface ListFlags extends AdminFlags {
  readonly sort: SessionOrder;
  readonly limit?: string;
}

export interface EndFlags extends AdminFlags {
  readonly dryRun?: boolean;
}

const HEADING = ["SESSION", "CLIENT", "SERVER", "TIMEOUT", "EPHEMERALS", "WATCHES", "REQ/S"];

export async function runSessions(
  filter: string,
  flags: ListFlags,
  deps: CommandDeps,
): Promise<void> {
  const limit = flags.limit === undefined ? Infinity : readCount("--limit", flags.limit);
  const list = await withEnsemble(flags, deps, ({ ensemble }) => {
    return readPages(ensemble, { filter, sort: flags.sort, limit });
  });
  const output = new Output(flags, deps);
  output.result(list, ({ sessions }) =>
    formatTable([...HEADING, "IDENTITIES"], sessions.map(formatRow)),
  );
  if (!list.isComplete) deps.setExitCode(ExitCode.refused);
  if (output.isJson) return;
  for (const gap of list.unknown) output.remark(escapeLine(gap));
  const count = `${formatCount(list.sessions.length)} of ${formatCount(list.total)}`;
  output.remark(`Listed ${count}${list.isComplete ? "" : "; there may be more"}`);
}

async function readPages(
  ensemble: AdminContext,
  { filter, sort, limit }: { filter: string; sort: SessionOrder; limit: number },
) {
  // A ranking of several pages would skip sessions, so all are read by their ids and sorted here.
  const readsAll = isRanking(sort) && limit > SESSIONS_AT_ONCE_MAX;
  const query = { filter, sort: readsAll ? "session" : sort } as const;
  const pageSize = Math.min(limit, SESSIONS_AT_ONCE_MAX);
  // A session that moves between two pages may be on both.
  const sessions = new Map<string, ListedSession>();
  const unknown = new Set<string>();
  let isComplete = true;
  let total: number;
  let after: string | null = "";
  do {
    const page = await listClients(ensemble, { ...query, after }, pageSize);
    for (const session of page.sessions) sessions.set(session.id, session);
    for (const gap of page.gaps) unknown.add(`Server ${gap.servers.join(", ")}: ${gap.unknown}`);
    isComplete &&= page.isComplete;
    total = page.total;
    after = page.next;
  } while (after !== null && (readsAll || sessions.size < limit));
  const first = sortSessions(sessions.values(), sort).slice(0, limit);
  return { sessions: first, total, isComplete, unknown: [...unknown] };
}

function formatRow(session: ListedSession): string[] {
  const { id, address, serverId, timeoutMs, ephemerals, watches, perSecond, identities } = session;
  const names = identities?.length === 0 ? "anonymous" : (identities?.join(", ") ?? "-");
  return [
    id,
    escapeLine(address ?? "-"),
    orDash(serverId, String),
    orDash(timeoutMs, formatDuration),
    ...[ephemerals, watches, perSecond].map((value) => orDash(value, formatCount)),
    escapeLine(names),
  ];
}

export async function runEndSession(id: string, flags: EndFlags, deps: CommandDeps): Promise<void> {
  if (!/^0x[\da-f]{1,16}$/iu.test(id)) {
    throw wrongValue("The session", id, "an id in hexadecimal, such as 0x100000a2c4e0001");
  }
  const session = formatHex(BigInt(id));
  const dryRun = flags.dryRun === true;
  const result = await withEnsemble(flags, deps, async (scope) => {
    const found = await findSession(scope.ensemble, session);
    const { ephemerals } = dryRun
      ? found
      : await postAdmin(scope, found.admin, "end_session", { parameters: { target: session } });
    return { session, ephemerals, paths: found.ephemeral_paths, dryRun };
  });
  new Output(flags, deps).result(result, ({ ephemerals, paths }) => {
    const nodes = countOf(ephemerals, "ephemeral node");
    const rest = ephemerals > paths.length ? ["…"] : [];
    const done = `${dryRun ? "Would end" : "Ended"} the session ${session}, with ${nodes}`;
    return [...paths.map(escapeLine), ...rest, done];
  });
}
