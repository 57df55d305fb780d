/** Runs `sessions`, which lists the sessions of all servers, and `end-session`. */
import { findSession, listClients, postAdmin } from "../../admin/actions/index.ts";
import { countOf, formatCount, formatDuration, orDash, wrongValue } from "../../base/index.ts";
import { escapeLine } from "../../system/index.ts";
import { formatHex } from "../../wire/index.ts";
import type { ListedSession, SessionOrder } from "../../wire/index.ts";
import { ExitCode } from "../exit-code.ts";
import { readCount } from "../shared/option-values.ts";
import type { CommandDeps } from "../shared/output/command-deps.ts";
import { Output } from "../shared/output/output.ts";
import { formatTable } from "../shared/output/table.ts";
import { readSessionPages } from "./read-session-pages.ts";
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
    const wanted = { filter, sort: flags.sort, limit };
    return readSessionPages((query, size) => listClients(ensemble, query, size), wanted);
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
