/** Gathers the facts of a configuration file and of this machine. It changes nothing. */
import type { Member } from "../../../admin/index.ts";
import { quorumConfigOf, generalWarning, loadFile, readLaunch } from "../../../config/index.ts";
import type { ConfigSource, Launch, ServerConfig } from "../../../config/index.ts";
import { checkSafety, checkEnvironment, readHost } from "../../../server/index.ts";
import { explainDenial } from "../../../system/files/index.ts";
import { UnavailableFact, type FileFacts, type Known } from "../facts.ts";
import { findCorruption } from "./find-corruption.ts";
import { findOwnServer } from "./find-own-server.ts";
import { NOT_CHOSEN, type GatherOptions } from "./gather-options.ts";
import { testDisk } from "./test-disk.ts";

export interface Local {
  readonly facts: FileFacts;
  /** The file's server, if it runs. */
  readonly running: Member | null;
}

const UNUSABLE = new UnavailableFact("the file cannot be used", "correct it first");

/** @throws EnsembleError `usage` if there is no such file. */
export async function gatherFile(
  file: string,
  launch: Launch,
  options: GatherOptions,
): Promise<Local> {
  const { config, refusal, idProblem } = loadFile(file, launch);
  const jvmFlags = readLaunch(file, launch.env, launch.D);
  const basics = { name: file, idProblem, javaHeapBytes: readJavaHeap(jvmFlags) };
  if (config === null) {
    const unknown = { members: UNUSABLE, settings: UNUSABLE, host: UNUSABLE, syncs: UNUSABLE };
    const rest = { id: null, refusal, corruption: null, takenPorts: [], isRootOpen: UNUSABLE };
    return { facts: { ...basics, ...unknown, ...rest }, running: null };
  }
  const { checks, clock } = options;
  const host = await readHost(config, clock.wallMs());
  const surroundings = await examineEnvironment(config, options);
  const own =
    idProblem === null
      ? await findOwnServer(config, host.addresses, options)
      : { running: null, takenPorts: [] };
  const logFolder = host.folders[host.folders.length - 1]!.existingPath;
  const facts: FileFacts = {
    ...basics,
    id: config.replicated && config.myId !== null ? Number(config.myId) : null,
    members: config.replicated ? quorumConfigOf(config) : null,
    settings: { texts: config.settings, warnings: [...config.warnings, ...surroundings.warnings] },
    host,
    syncs: checks.includes("disk-slow") ? await testDisk(logFolder, options) : NOT_CHOSEN,
    refusal: surroundings.refusal,
    corruption:
      own.running === null && surroundings.refusal === null ? await findCorruption(config) : null,
    takenPorts: own.takenPorts,
    isRootOpen:
      checks.includes("open-door") && own.running === null && surroundings.refusal === null
        ? await readRoot(config, options)
        : new UnavailableFact(
            "the stored tree was not read",
            "start the server, and run the doctor again",
          ),
  };
  return { facts, running: own.running };
}

async function examineEnvironment(config: ServerConfig, { clock }: GatherOptions) {
  try {
    const messages = await checkEnvironment(config, clock);
    return { refusal: null, warnings: messages.map((one) => generalWarning("surroundings", one)) };
  } catch (error) {
    // Only errors that are meant for users have a code.
    if (!(error instanceof Error && "code" in error)) throw error;
    return { refusal: [error.message, ...explainDenial(error)].join(". "), warnings: [] };
  }
}

async function readRoot(config: ServerConfig, { clock }: GatherOptions): Promise<Known<boolean>> {
  const { findings, unread } = await checkSafety(config, clock);
  if (unread !== null) return new UnavailableFact(unread, "run 'ensemble inspect verify' on it");
  return findings.some(({ code }) => code === "open_root");
}

function readJavaHeap({ unusedFlags = [] }: ConfigSource): number | null {
  const last = unusedFlags.findLast((flag) => flag.startsWith("-Xmx")) ?? "";
  const [, count, unit = ""] = /^-Xmx(\d+)([kmgt]?)$/iu.exec(last) ?? [];
  if (count === undefined) return null;
  return Number(count) * 1024 ** ["", "k", "m", "g", "t"].indexOf(unit.toLowerCase());
}
