/** Finds a `myid` that is missing, used twice, not in the list, or copied from another machine. */
import { isLoopback } from "../../../base/index.ts";
import { isOwnAddress } from "../addresses.ts";
import { error, gap, given, optional, type Check, type Outcome } from "../check.ts";
import { UnavailableFact, type FileFacts, type ServerFacts, type Subject } from "../facts.ts";
import { formatIds, ownLineOf } from "../settings.ts";

const FIX = "Write the N of this machine's server.N line into the file myid in dataDir";
/** For two servers with one id. Having the id's ports only shows which of them started first. */
export const FIND_COPIED_ID =
  "Compare myid in the dataDir of both servers with the server.N line that each should have. " +
  "Correct and restart only the one that differs";
const CANNOT_TELL = "The doctor cannot tell which of them has the wrong myid";
const NO_ID = new UnavailableFact(
  "the server does not report its id",
  "allow the four-letter word 'conf'",
);

export const ids: Check = {
  name: "ids",
  passMessage: "each server has a unique id that is in the member list",
  run: ({ file, servers }) => [
    ...(file === null ? [] : evaluateFile(file)),
    ...servers.flatMap(evaluateServer),
    ...findDuplicateIds(servers),
  ],
};

function evaluateFile(file: FileFacts): Outcome[] {
  if (file.idProblem !== null) return [error(file, file.idProblem, FIX)];
  return sharesId(file) ? evaluateNeighbours(file) : evaluate(file);
}

/**
 * Whether the ports of the file's own line are in use, as by another server with its id. Two of
 * them suffice, because a ZooKeeper server opens its quorum port only while it leads.
 */
export function sharesId(file: FileFacts): boolean {
  const taken = portsOfLine(file).filter((port) => file.takenPorts.includes(port));
  return taken.length > 1 && freeIdsOf(file).length > 0;
}

/** Returns the ports that a server has because of its id. */
export function portsOfLine(subject: Subject): number[] {
  const line = ownLineOf(subject);
  const peer = line?.addresses[0];
  const clients = [line?.clientAddress?.port, line?.secureClientAddress?.port];
  return [peer?.quorumPort, peer?.electionPort, ...clients].filter((port) => port !== undefined);
}

function evaluateServer(server: ServerFacts): Outcome[] {
  const causes = server.state.kind === "answers" ? server.state.causes : [];
  const lacksBoth = causes.filter(({ code }) => code === "port-taken").length > 1;
  return lacksBoth && freeIdsOf(server).length > 0 ? evaluateNeighbours(server) : evaluate(server);
}

function evaluateNeighbours(subject: Subject): Outcome[] {
  const taken = `myid is ${String(subject.id)}, but another process holds that id's ports`;
  const free = `those of ${formatIds(freeIdsOf(subject))} on this machine are free`;
  const problem = `${taken}, while ${free}. So two servers seem to have this id. ${CANNOT_TELL}`;
  return [error(subject, problem, `'ss -tanp' names the other server. ${FIND_COPIED_ID}`)];
}

/** Returns the other members of this machine on whose ports nothing listens. */
function freeIdsOf(subject: Subject): number[] {
  const host = optional(subject.host);
  return (host?.peers ?? []).flatMap(({ id, addresses, ports }) => {
    const isHere = addresses.some((address) => isOwnAddress(address, host?.addresses ?? []));
    return isHere && ports.length > 0 && ports.every(({ state }) => state === "refused") ? id : [];
  });
}

function evaluate(subject: Subject): Outcome[] {
  const { id } = subject;
  return given(subject, subject.members, (members) => {
    if (members === null) return [];
    if (id === null) return [gap(subject, NO_ID)];
    if (members.servers.has(BigInt(id))) return evaluateMachine(subject, id);
    const listed = formatIds([...members.servers.keys()].map(Number));
    const fix = `${FIX}. If the server was removed, stop it`;
    return [error(subject, `Its id is ${id}, but its member list has only ${listed}`, fix)];
  });
}

function evaluateMachine(subject: Subject, id: number): Outcome[] {
  const here = idsOfMachine(subject);
  if (here.length === 0 || here.includes(id)) return [];
  const problem = `myid is ${id}, but this machine has the address of ${formatIds(here)}`;
  return [error(subject, problem, FIX)];
}

/** Returns the ids whose lines have a network address of the subject's machine. */
function idsOfMachine(subject: Subject): number[] {
  const host = optional(subject.host);
  if (host === undefined) return [];
  const isHere = (address: string): boolean =>
    !isLoopback(address) && host.addresses.includes(address);
  return host.peers.filter(({ addresses }) => addresses.some(isHere)).map((peer) => peer.id);
}

function findDuplicateIds(servers: readonly ServerFacts[]): Outcome[] {
  const running = servers.filter(({ state, isForeign }) => state.kind === "answers" && !isForeign);
  return [...Map.groupBy(running, ({ id }) => id)].flatMap(([id, duplicates]) =>
    id === null ? [] : evaluateDuplicates(id, duplicates),
  );
}

/** Blames a server only if the machines show that the id belongs to another one. */
function evaluateDuplicates(id: number, duplicates: readonly ServerFacts[]): Outcome[] {
  // The others have a finding of `evaluateMachine`.
  const suspects = duplicates.filter((duplicate) => evaluateMachine(duplicate, id).length === 0);
  if (suspects.length < 2) return [];
  const [owner, ...rivals] = suspects.filter((duplicate) => idsOfMachine(duplicate).includes(id));
  if (owner === undefined || rivals.length > 0 || idsOfMachine(owner).length > 1) {
    const problem = `These servers have the same id, ${id}. ${CANNOT_TELL}`;
    return [error(suspects, problem, FIND_COPIED_ID)];
  }
  const problem = `myid is ${id}, but that is the id of ${owner.name}, which has its address`;
  const copies = suspects.filter((duplicate) => duplicate !== owner);
  return [error(copies, problem, `${FIX}, and restart it`)];
}
