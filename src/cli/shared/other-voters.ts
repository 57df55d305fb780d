/** Asks the other members before a step that is seldom meant while they serve. */
import { createInterface } from "node:readline";
import { EnsembleError, isLoopback, isWildcard } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import { peekVolume } from "../../storage/index.ts";
import { participantsOf, type ServerSpec } from "../../wire/index.ts";
import { askOwnServer, ownPortOf, type OwnPort } from "./ask-own-server.ts";
import type { CommandDeps } from "./output/command-deps.ts";

const ANSWER_MS_MAX = 3000;

const TASKS = {
  restore: {
    effect:
      "One lost disk needs no restore: start its server with empty folders, and the leader sends " +
      "it all data. With restored data, an Ensemble server stays out until a majority has it, " +
      "which then replaces their data. One restored ZooKeeper server can erase their writes",
    question: "Restore this server anyway?",
    refusal: "Nothing was restored",
  },
  recover: {
    effect:
      "An ensemble that serves needs no recovery: start this server as it is. After a recovery " +
      "it would lead a second history beside theirs, and both would take writes",
    question: "Recover from this server anyway?",
    refusal: "Nothing was changed",
  },
} as const;

type Task = keyof typeof TASKS;

/** Returns a warning if other members serve; otherwise null. */
export async function warnOfOthers(config: ServerConfig, task: Task): Promise<string | null> {
  // Observers may stay up during a restore.
  const voters = participantsOf(config);
  const others = config.replicated ? voters.filter(({ sid }) => sid !== config.myId) : [];
  const serves = await Promise.all(others.map((other) => isServing(config, other)));
  const ids = others.filter((_, index) => serves[index]).map(({ sid }) => sid);
  if (ids.length === 0) return null;
  return `Other voters of ${config.file} are in service: ${ids.join(", ")}. ${TASKS[task].effect}`;
}

/** @throws EnsembleError `refused` unless the answer is yes. */
export async function askToGoOn(
  warning: string,
  task: Task,
  { stdin, stderr }: CommandDeps,
  signal?: AbortSignal,
): Promise<void> {
  stderr.write(`${warning}\n${TASKS[task].question} [y/N] `);
  for await (const line of createInterface({ input: stdin, terminal: false, signal })) {
    if (/^y(?:es)?$/iu.test(line.trim())) return;
    break;
  }
  throw new EnsembleError("refused", TASKS[task].refusal);
}

/**
 * After a recovery, the others become voters only while the survivor is stopped. Otherwise they
 * would elect a second leader.
 *
 * @throws EnsembleError `refused`
 */
export async function refuseBesideSurvivor(config: ServerConfig): Promise<void> {
  const { servers, myId } = config;
  if (config.reconfigEnabled || servers.get(myId ?? 0n)?.role !== "participant") return;
  // The server reports a record that it cannot read.
  const volume = await peekVolume(config).catch(() => null);
  if (volume?.branch?.origin?.cause !== "recovery") return;
  const others = [...servers.values()].filter(({ sid }) => sid !== myId);
  await Promise.all(
    others.map(async (other) => {
      const port = clientPortOf(config, other);
      const answer = port === null ? null : await askOwnServer(config, port, ANSWER_MS_MAX);
      if (answer?.ok !== true || answer.value.mode !== "leader") return;
      const { historyId, branch } = answer.value.standing ?? {};
      if (branch?.isAlone !== true || historyId !== volume.historyId) return;
      throw new EnsembleError(
        "refused",
        `Cannot start as a voter: server ${other.sid} still leads as the only voter, since its ` +
          "recovery. Stop ALL servers, give each the list with all voters, and start them",
      );
    }),
  );
}

async function isServing(config: ServerConfig, other: ServerSpec): Promise<boolean> {
  const port = clientPortOf(config, other);
  const answer = port === null ? null : await askOwnServer(config, port, ANSWER_MS_MAX);
  if (answer?.ok === true) return ![null, "read-only"].includes(answer.value.mode);
  // Its port for clients is unknown, or lets us not in. So it counts if it runs.
  const { probePort } = await import("../../server/index.ts");
  const ports = other.addresses.map(({ host, electionPort }) => probePort(host, electionPort));
  return (await Promise.all(ports)).includes("open");
}

/** A member whose line has no port for clients is likely to have the same one as this member. */
function clientPortOf(config: ServerConfig, other: ServerSpec): OwnPort | null {
  const { clientAddress, secureClientAddress, addresses } = other;
  const given = clientAddress ?? secureClientAddress;
  const isNamed = given !== undefined && !isWildcard(given.host) && !isLoopback(given.host);
  const host = isNamed ? given.host : addresses[0]?.host;
  if (host === undefined) return null;
  const hasTls = clientAddress === undefined || config.isClientTlsRequired;
  if (given !== undefined) return { host, port: given.port, hasTls };
  const own = ownPortOf(config);
  return own && { ...own, host };
}
