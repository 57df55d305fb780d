/** Resolves a command's options to the servers that it queries. */
import { RootLogin, findMembers } from "../../../admin/index.ts";
import type { Member, Members, TargetEnsemble } from "../../../admin/index.ts";
import { wrongValue, EnsembleError, parsePort } from "../../../base/index.ts";
import { ZkError, parseConnectString } from "../../../client/index.ts";
import { readMs } from "../option-values.ts";
import type { CommandDeps } from "../output/command-deps.ts";
import { readAccess } from "./read-access.ts";
import type { ServerFlags } from "./server-options.ts";

export interface MemberFlags extends ServerFlags {
  readonly adminPort?: string;
}

/** Discovery may open a session on each server, so its result is cached. */
const DISCOVERY_INTERVAL_MS = 15_000;

/** @throws EnsembleError or ZkError for a wrong option. */
export function targetByFlags(
  flags: MemberFlags,
  { env, clock }: Pick<CommandDeps, "env" | "clock">,
): TargetEnsemble {
  checkServers(flags.server);
  const adminPort = flags.adminPort === undefined ? null : readAdminPort(flags.adminPort);
  const access = readAccess(flags, env);
  const options = {
    ...access,
    timeoutMs: readMs("--timeout", flags.timeout),
    sessionTimeoutMs: readMs("--session-timeout", flags.sessionTimeout),
  };
  let known: Members | undefined;
  let nextMs = -Infinity;
  const find = async (): Promise<Members> => {
    if (known !== undefined && clock.monotonicMs() < nextMs) return known;
    const found = await findMembers(flags.server, options);
    // Discovery may be incomplete during an outage; keep the earlier result then.
    if (
      known === undefined ||
      countIdentified(found) >= countIdentified(known) ||
      isNewer(found, known)
    ) {
      const members = found.members.map((member) => withAdmin(member, found, adminPort));
      known = { ...found, members };
    }
    nextMs = clock.monotonicMs() + DISCOVERY_INTERVAL_MS;
    return known;
  };
  const login = new RootLogin(() => access);
  return { find, options: { ...options, login }, doctor: `ensemble doctor -s ${flags.server}` };
}

/** A usage error must not exit with 1, which `status` uses for a degraded ensemble. */
function checkServers(text: string): void {
  try {
    parseConnectString(text);
  } catch (error) {
    if (!(error instanceof ZkError)) throw error;
    throw new EnsembleError("usage", error.message, { cause: error });
  }
}

function readAdminPort(text: string): number {
  const port = parsePort(text);
  if (port !== null) return port;
  throw wrongValue("--admin-port", text, "a port from 1 to 65535");
}

function countIdentified({ members }: Members): number {
  return members.filter(
    ({ id, address, isIdGuessed }) => id !== null && address !== null && isIdGuessed !== true,
  ).length;
}

function isNewer(found: Members, known: Members): boolean {
  return (found.config?.version ?? -1n) > (known.config?.version ?? -1n);
}

/** Servers that share a host cannot share a port, so none of them gets it. */
function withAdmin(member: Member, { members }: Members, port: number | null): Member {
  const host = member.address?.host;
  if (port === null || host === undefined) return member;
  const isAlone = members.every((other) => other === member || other.address?.host !== host);
  return isAlone ? { ...member, admin: { host, port } } : member;
}
