/**
 * Preserves a quorum recovery although each container regenerates its configuration. The branch
 * record on disk overrides the variables until all members have joined, or the variables match it.
 */
import { join } from "node:path";
import { recoveredMainFile, recoveredMembership, type ServerConfig } from "../config/index.ts";
import { peekVolume } from "../storage/index.ts";
import { readTextIfExists } from "../system/files/index.ts";
import { hasVoterBesides, makeZxid } from "../wire/index.ts";
import { ignoreStorageError, readEpochsOf } from "./run-alone.ts";

export interface Recovered {
  /** The main file, in place of the text that the variables make. */
  readonly text: string;
  /** Further files, by their paths. */
  readonly files: ReadonlyMap<string, string>;
  /** True if the variables say something else. */
  readonly overrules: boolean;
}

/** Returns null if no recovery is in force. */
export async function findRecovered(config: ServerConfig, text: string): Promise<Recovered | null> {
  const { file, dataDir, servers, myId: sid } = config;
  const { isAlone, origin } = (await peekVolume(config).catch(ignoreStorageError))?.branch ?? {};
  if (isAlone !== true || origin?.cause !== "recovery") return null;
  if (sid === null || servers.get(sid)?.role !== "participant") return null;
  const isOpen =
    origin.replaces.length > 0 || (await readEpochsOf(dataDir)).currentEpoch < origin.epoch;
  const note = join(dataDir, "recovery-in-variables");
  const key = `${origin.key}\n`;
  const overrules = hasVoterBesides(config, sid);
  if (!isOpen || (overrules && readTextIfExists(note) === key)) return null;
  const dynamicFile = `${file}.dynamic.${makeZxid(origin.epoch, 0).toString(16)}`;
  const files = new Map([[dynamicFile, recoveredMembership({ sid, servers })]]);
  if (!overrules) files.set(note, key);
  const main = recoveredMainFile(Buffer.from(text), file, dynamicFile);
  return { text: main.toString(), files, overrules };
}
