/**
 * Checks whether members can join the servers of another ensemble, usually ZooKeeper servers, and
 * reads the state of these servers during the import. They need no admin server, because a client
 * session and `srvr` tell enough. The checks change nothing.
 */
import { askServer } from "../../admin/index.ts";
import { isWildcard } from "../../base/index.ts";
import { ZkError, connect, parseConnectString, fixedSession } from "../../client/index.ts";
import type { EnsembleClient } from "../../client/index.ts";
import type { ImportReading } from "../plan/ensemble-observed.ts";
import type { ImportedServer } from "../plan/ensemble-recorded.ts";
import type { ImportSource } from "./member-access.ts";
import type { MemberState } from "./member-state.ts";

const ASK_TIMEOUT_MS = 3_000;
const SESSION_TIMEOUT_MS = 10_000;

/** Versions that no node and no configuration has, so that even an allowed change is refused. */
const NO_NODE_VERSION = 0x7fffffff;
const NO_CONFIG_VERSION = 0x7fffffffffffffffn;
/** A server id that no ensemble has: removing it would change nothing. */
const NO_SID = 0x7fffffffn;

const CONFIG_NODE = "/zookeeper/config";

type Problem = Extract<ImportReading, { readonly kind: "problem" }>;

interface Session {
  readonly address: string;
  readonly client: EnsembleClient;
}

/** Returns the state that a server reports; null if it serves nobody or does not answer in time. */
export async function askImportedServer({
  sid,
  address,
}: Pick<ImportedServer, "sid" | "address">): Promise<MemberState | null> {
  const [server] = parseConnectString(address).servers;
  if (server === undefined) return null;
  const answer = await askServer(server, { timeoutMs: ASK_TIMEOUT_MS });
  if (!answer.ok) return null;
  const { mode: role, zxid } = answer.value;
  if (role === null || zxid === null) return null;
  const unknown = {
    configVersion: 0n,
    voters: null,
    ensembleUid: null,
    diskProblem: null,
    learnerLags: null,
  };
  return { sid, role, zxid, epoch: Number(zxid >> 32n), ...unknown };
}

/**
 * Finds out whether an ensemble can be joined as it is. Returns the problem `ServersUnreachable` if
 * `signal` aborts first.
 */
export async function readImport(
  source: ImportSource,
  signal: AbortSignal,
): Promise<ImportReading> {
  const servers: ImportedServer[] = [];
  for await (const found of checkImport(source, signal)) {
    if ("kind" in found) return found;
    servers.push(found);
  }
  return { kind: "servers", servers: servers.sort((left, right) => left.sid - right.sid) };
}

/** Yields each server that can be joined, and every problem, the most basic one first. */
export async function* checkImport(
  { servers, credentials }: ImportSource,
  signal: AbortSignal,
): AsyncGenerator<ImportedServer | Problem> {
  const opened = await Promise.all(servers.map((address) => openSession(address, credentials)));
  const sessions = opened.filter((one): one is Session => "client" in one);
  try {
    yield* opened.filter((one) => "kind" in one);
    if (servers.length === 0) yield problem("ServersUnreachable", "No old server is listed");
    yield* readMembers(sessions, signal);
  } catch (error) {
    if (error instanceof ZkError) {
      yield problem("ServersUnreachable", `The old servers are not serving: ${error.message}`);
    } else if (signal.aborted) {
      yield problem("ServersUnreachable", "Timed out waiting for the old servers");
    } else throw error;
  } finally {
    await Promise.all(sessions.map(({ client }) => client.close().catch(() => undefined)));
  }
}

async function openSession(
  address: string,
  credentials: string | null,
): Promise<Session | Problem> {
  try {
    if ((await askImportedServer({ sid: 0, address })) === null) {
      return problem("ServersUnreachable", `${address} is not serving, or does not allow 'srvr'`);
    }
    const client = await connect(address, {
      ...fixedSession,
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      firstConnectTimeoutMs: ASK_TIMEOUT_MS,
      connectTimeoutMs: ASK_TIMEOUT_MS,
      auth: credentials === null ? [] : [{ scheme: "digest", auth: credentials }],
    });
    return { address, client };
  } catch (error) {
    if (!(error instanceof ZkError)) throw error;
    return problem("ServersUnreachable", `Cannot open a session on ${address}: ${error.message}`);
  }
}

async function* readMembers(
  sessions: readonly Session[],
  signal: AbortSignal,
): AsyncGenerator<ImportedServer | Problem> {
  const [first] = sessions;
  if (first === undefined) return;
  const { client } = first;
  await client.sync("/", { signal });
  const lines = (await client.getConfig({ signal })).text.split("\n");
  if (lines.some((line) => line.startsWith("group."))) {
    yield problem("NotAnEnsemble", "The old servers use hierarchical quorums (groups and weights)");
  }
  const found = lines.flatMap((line) => {
    const sid = /^server\.(\d{1,15})=/u.exec(line)?.[1];
    return sid === undefined ? [] : identify(Number(sid), line, sessions);
  });
  if (found.length === 0) {
    yield problem("NotAnEnsemble", `${first.address} is a standalone server`);
    return;
  }
  yield* found;
  const refusal = await findRefusal(client, signal);
  if (refusal !== null) yield refusal;
}

/**
 * Finds the client address of a server by the sessions: the highest byte of a session id is the id
 * of the server that created the session.
 */
function identify(
  sid: number,
  line: string,
  sessions: readonly Session[],
): ImportedServer | Problem {
  const session = sessions.find(({ client }) => {
    return BigInt.asUintN(8, client.sessionId >> 56n) === BigInt.asUintN(8, BigInt(sid));
  });
  if (session === undefined) {
    return problem("ServersUnlisted", `No client address is listed for ${line}`);
  }
  if (hostsOf(line).some((host) => isWildcard(host))) {
    return problem(
      "AddressesUnusable",
      `Members cannot connect to the wildcard address in ${line}`,
    );
  }
  return { sid, address: session.address, line };
}

/** Returns the hosts where other servers find a server. Clients may use another host. */
function hostsOf(line: string): string[] {
  const [peers = ""] = line.slice(line.indexOf("=") + 1).split(";");
  return peers.split("|").map((peer) => {
    const [, bracketed, plain = ""] = /^(?:\[([^\]]*)\]|([^:]*)):/u.exec(peer.trim()) ?? [];
    return bracketed ?? plain;
  });
}

/**
 * Finds out whether the servers allow a change of the membership. Requests two changes that cannot
 * succeed, because they are for versions that do not exist. Servers check first whether such a
 * change is allowed at all, so their error shows whether it is.
 */
async function findRefusal(client: EnsembleClient, signal: AbortSignal): Promise<Problem | null> {
  const change = client.reconfigure(
    { remove: [NO_SID] },
    { fromVersion: NO_CONFIG_VERSION, signal },
  );
  switch (await codeOf(change)) {
    case "reconfigDisabled":
      return problem("ReconfigDisabled", "The old servers run without reconfigEnabled=true");
    case "unimplemented":
      return problem("NotAnEnsemble", "The old server is standalone");
    default:
  }
  const write = client.setData(CONFIG_NODE, "", NO_NODE_VERSION, { signal });
  if ((await codeOf(write)) !== "noAuth") return null;
  return problem("NotAllowed", "This user has no permission to reconfigure the old servers");
}

/** @throws ZkError when there is no answer. */
async function codeOf(request: Promise<unknown>): Promise<string> {
  try {
    await request;
    return "ok";
  } catch (error) {
    if (error instanceof ZkError && !error.retriable) return error.code;
    throw error;
  }
}

function problem(reason: Problem["reason"], message: string): Problem {
  return { kind: "problem", reason, message };
}
