/**
 * Makes the configuration of a member's server from two sources: the read-only directory that the
 * operator writes (described in `src/operator/desired/member-config.ts`), and the member's volume.
 * It writes these files:
 *
 *     <dataDir>/myid        the id, which the pod's name gives
 *     <dataDir>/zoo.cfg     the settings, and the lines of all members, written at each start
 *     <dataDir>/initialize  only for the first start of a founder while the ensemble forms
 *
 * Once a server has used the volume, the members stored there take precedence over the operator's
 * list. They may have changed since the operator wrote the list, and they are the members that must
 * form a quorum. A member that is not among them lists itself as an observer, as every server does
 * before it is admitted.
 */
import path from "node:path";
import { ConfigError } from "../../config/index.ts";
import { Folder, nodeFiles, peekFolders } from "../../storage/index.ts";
import { QuorumConfigError, formatQuorumConfig, parseQuorumConfig } from "../../wire/index.ts";
import type { QuorumConfig, ServerSpec } from "../../wire/index.ts";
import { refuseCopy } from "./copied-volume.ts";
import { openMounted, readMembers, readSettings, TEXT_BYTES_MAX } from "./mounted.ts";

/** A server that is ready to start. */
export interface PreparedMember {
  /** Its configuration file. */
  readonly file: string;
  /** The text of the operator's settings in that file. */
  readonly settings: string;
  /** Whether the server may found an ensemble. */
  readonly isFounding: boolean;
}

/**
 * Writes the files of member `id`.
 *
 * @param configFolder - the directory that the operator writes.
 * @param mayMove - whether the operator's addresses replace those in the volume.
 * @param home - the result of `findHome()`.
 * @throws ConfigError for settings that cannot be used, StorageError for files that cannot be
 *     accessed, and for a volume that was made for another ensemble.
 */
export async function prepareMember(
  configFolder: string,
  id: number,
  mayMove = false,
  home: string | null = null,
): Promise<PreparedMember> {
  const mounted = openMounted(configFolder);
  const { text: settings, ...folders } = await readSettings(mounted);
  const data = new Folder(nodeFiles, path.resolve(folders.dataDir));
  await refuseMissing(data);
  const { isUnused, activeConfig } = await peekFolders(folders);
  const listed = await readMembers(mounted);
  const known = committedMembers(activeConfig);
  if (known !== null && home !== null) {
    await refuseCopy(folders, { stored: known, listed }, { id, home });
  }
  const active =
    known !== null && mayMove ? await followAddresses(data.path, known, listed) : known;
  const members = withItself(active ?? listed, listed, {
    id: BigInt(id),
    file: mounted.fileOf("members"),
  });
  const founders = await mounted.readText("founders", TEXT_BYTES_MAX);
  const isFounding = isUnused && founders !== null && readIds(founders).has(id);
  await data.replaceText("myid", `${id}\n`);
  const lines = formatQuorumConfig({ ...members, version: 0n })
    .split("\n")
    .slice(0, -1);
  await data.replaceText("zoo.cfg", [settings.trimEnd(), ...lines, ""].join("\n"));
  // An `initialize` file that a failed start left behind must not found an ensemble later.
  if (isFounding) await data.replaceText("initialize", "");
  else await data.removeInOrder(["initialize"]);
  return { file: data.fileOf("zoo.cfg"), settings, isFounding };
}

/**
 * Throws when the directory is missing: a volume that is not mounted must not be mistaken for an
 * empty one.
 */
async function refuseMissing(data: Folder): Promise<void> {
  if (await nodeFiles.exists(data.path)) return;
  throw new ConfigError({ file: data.path, expected: "a directory: is the volume mounted?" });
}

/**
 * Returns the members stored in the volume. Returns null when there are none, or when they cannot
 * be read: the server then reports the problem.
 */
function committedMembers(text: string | null): QuorumConfig | null {
  if (text === null) return null;
  try {
    return parseQuorumConfig(text);
  } catch (error) {
    if (error instanceof QuorumConfigError) return null;
    throw error;
  }
}

/** Returns the members, with this server added as an observer if it is not one of them. */
function withItself(
  members: QuorumConfig,
  listed: QuorumConfig,
  { id, file }: { readonly id: bigint; readonly file: string },
): QuorumConfig {
  if (members.servers.has(id)) return members;
  const own = listed.servers.get(id);
  if (own === undefined) {
    throw new ConfigError({ file, expected: `a line server.${String(id)} for this member` });
  }
  const observer: ServerSpec = { ...own, role: "observer" };
  return { ...members, servers: new Map([...members.servers, [id, observer]]) };
}

function readIds(text: string): Set<number> {
  return new Set(text.split(",").map((part) => Number(part.trim())));
}

/**
 * Moves members to the addresses that the operator has written. Only `ensemble up`, which runs all
 * members, does this: it gives them other ports when another program uses theirs. The move needs no
 * quorum, because there may be none until the members have moved. Every member gets the same
 * addresses before it starts, and the voters stay the same.
 *
 * Stores the operator's addresses of the members in the volume.
 *
 * @param active - the members in force, as stored in the volume.
 * @param listed - the members that the operator has written.
 * @returns the members in force, with their new addresses.
 */
async function followAddresses(
  dataDir: string,
  active: QuorumConfig,
  listed: QuorumConfig,
): Promise<QuorumConfig> {
  const servers = [...active.servers].map(([sid, server]) => {
    const place = listed.servers.get(sid) ?? server;
    return [sid, { ...place, role: server.role }] as const;
  });
  const moved = { ...active, servers: new Map(servers) };
  const text = formatQuorumConfig(moved);
  if (text !== formatQuorumConfig(active)) {
    const folder = new Folder(nodeFiles, path.resolve(dataDir, "version-2"));
    await folder.replaceText("activeConfig", text);
  }
  return moved;
}
