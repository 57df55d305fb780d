/**
 * Keeps a member of several servers from running alone by mistake. It would accept writes in a
 * later epoch, win the next election with them, and so erase what the others have acknowledged.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { parseMembership } from "../admin/index.ts";
import { EnsembleError, nullLogger } from "../base/index.ts";
import type { ServerConfig } from "../config/index.ts";
import { Folder, StorageError, VERSION_FOLDER, nodeFiles } from "../storage/index.ts";
import { peekFolders, readEpochs, readServerKeys } from "../storage/index.ts";
import { verifyFolders, volumeFileOf, type RecoveryTarget } from "../storage/index.ts";
import type { Environment } from "../system/index.ts";
import { CONFIG_PATH } from "../tree/index.ts";
import { reconfigText, zxidEpoch, type QuorumConfig } from "../wire/index.ts";
import { wrongVariable, type Draft } from "./draft.ts";
import { readStartNote, type StartNote } from "./start-note.ts";
import { storedFiles } from "./stored-files.ts";

const CONSENT = "ENSEMBLE_RUN_ALONE";

/** A restore writes this node with the zxid of its snapshot. */
const RESTORE_MARK_PATH = "/zookeeper";

type Members = Pick<QuorumConfig, "servers">;

/** Whether the list has a voter besides the server `myId`. */
export function hasOtherVoters({ servers }: Members, myId: bigint | null): boolean {
  return [...servers.values()].some(({ sid, role }) => sid !== myId && role === "participant");
}

/**
 * Returns the note for this start.
 *
 * @throws ConfigError or EnsembleError if the server would run alone, and seems not meant to.
 */
export async function checkRunningAlone(
  config: ServerConfig,
  draft: Draft,
  env: Environment,
): Promise<StartNote> {
  const consent = env[CONSENT] ?? "";
  if (!/^(?:true|false|)$/u.test(consent)) throw wrongVariable(CONSENT, "true or false", consent);
  const epochs = await readEpochsOf(config);
  const note = readStartNote(config.dataDir);
  const active = parseMembership((await peekFolders(config)).activeConfig ?? "");
  // After a reconfiguration, a server with `standaloneEnabled=false` follows its data's list.
  const isActive = config.replicated && active !== null && active.version >= config.configVersion;
  if (hasOtherVoters(isActive ? active : config, config.myId)) {
    return { isAlone: false, aloneEpoch: note?.aloneEpoch === epochs.current ? epochs.current : 0 };
  }
  // Only a reconfiguration or `ensemble recover` gives a list a version.
  const isDecided = isActive || (config.replicated && config.configVersion > 0n);
  if (consent !== "true" && !isDecided) {
    refuseUnusedList(config, draft);
    const sign = await findSignOfMember(config, epochs.current, note, active);
    if (sign !== null) {
      throw new EnsembleError(
        "refused",
        `Cannot start: this server would run alone, but the data in '${config.dataDir}' is that ` +
          `of a member of several servers (${sign}). It could erase their writes when it joins ` +
          `them again. Give it the list of all servers. If they are gone for good, set ` +
          `${CONSENT}=true for one start`,
      );
    }
  }
  return { isAlone: true, aloneEpoch: Math.max(epochs.current, epochs.accepted) + 1 };
}

/** Whether a server has promised or stored anything, so that its id must stay. */
export async function hasTakenPart(dataDir: string): Promise<boolean> {
  const { accepted, current } = await readEpochsOf({ dataDir });
  const { snapshots, logs } = storedFiles(dataDir);
  return accepted + current + logs.length > 0 || snapshots.some((zxid) => zxid !== 0n);
}

async function readEpochsOf({ dataDir }: Pick<ServerConfig, "dataDir">) {
  const folder = new Folder(nodeFiles, join(dataDir, VERSION_FOLDER));
  const epochs = await readEpochs(folder).catch(leaveToServer);
  return { accepted: epochs?.acceptedEpoch ?? 0, current: epochs?.currentEpoch ?? 0 };
}

function refuseUnusedList({ file, servers }: ServerConfig, draft: Draft): void {
  const why = `this server would run alone, which needs ${CONSENT}=true`;
  const listed = [...draft.lines].flatMap(([key, { variable }]) =>
    key.startsWith("server.") && variable !== null ? [variable] : [],
  );
  if (listed.length > 1 && servers.size < 2) {
    throw wrongVariable(listed[0]!, `its servers in ${file}, which is used as it is: ${why}`);
  }
  const numbered = draft.unused.map(([name]) => name).filter((name) => /_SERVER_\d+$/u.test(name));
  if (numbered.length > 1) {
    const list = draft.id[0].startsWith("ZOOKEEPER_") ? "ZOOKEEPER_SERVERS" : "ZOO_SERVERS";
    throw wrongVariable(numbered.join(", "), `${list} in their place: ${why}`);
  }
}

/** Returns what shows that a member of several servers was the last to serve from the data. */
async function findSignOfMember(
  config: ServerConfig,
  epoch: number,
  note: StartNote | null,
  active: Members | null,
): Promise<string | null> {
  const { dataDir, dataLogDir, myId } = config;
  // No quorum has formed yet, or it is the data of a standalone ZooKeeper.
  if (epoch === 0) return null;
  if (note?.aloneEpoch === epoch || (note?.isAlone === true && note.aloneEpoch === epoch + 1)) {
    return null;
  }
  if (active !== null && active.servers.size === 1 && !hasOtherVoters(active, myId)) return null;
  const { members, snapshotZxid, restoredZxid } = await readStoredMembers(config);
  if (zxidEpoch(restoredZxid) === epoch) return null;
  // A restore keeps the list of the backup's ensemble.
  const isOfBackup = restoredZxid !== 0n && restoredZxid === snapshotZxid;
  const last = active ?? (isOfBackup ? null : members);
  // The id may be new as well.
  if (last !== null && hasOtherVoters(last, myId) && last.servers.size > 1) {
    return `it names the servers ${[...last.servers.keys()].join(", ")}`;
  }
  if (note?.isAlone === false) return "its last start had a list of them";
  // It began standalone, and no Ensemble server has used it: only a member writes epoch files.
  const [firstLog] = storedFiles(dataLogDir).logs;
  const isOfApache = firstLog !== undefined && zxidEpoch(firstLog) === 0;
  const hasJoined = isOfApache && !config.replicated && !existsSync(volumeFileOf(dataDir));
  return hasJoined ? "ZooKeeper has written its epoch files" : null;
}

/** Reads the snapshot and the log as a start does, but keeps only two facts of the tree. */
async function readStoredMembers({ dataDir, dataLogDir, diskEncryption }: ServerConfig) {
  let text = "";
  let restoredZxid = 0n;
  const nothing = (): void => undefined;
  const target: RecoveryTarget = {
    beginSnapshot: () => ({
      sink: {
        session: nothing,
        acl: nothing,
        node({ path, data, stat }) {
          if (path === CONFIG_PATH) text = data?.toString("utf8") ?? "";
          if (path === RESTORE_MARK_PATH) restoredZxid = stat.mzxid;
        },
      },
      finish: nothing,
    }),
    replay(payload) {
      text = reconfigText(payload) ?? text;
    },
  };
  const folders = {
    dataDir,
    dataLogDir: existsSync(join(dataLogDir, VERSION_FOLDER)) ? dataLogDir : dataDir,
    keys: readServerKeys(diskEncryption),
    logger: nullLogger,
  };
  const state = await verifyFolders(folders, target).catch(leaveToServer);
  return { members: parseMembership(text), snapshotZxid: state?.snapshotZxid, restoredZxid };
}

/** The server meets the same damage, and knows the fix. */
function leaveToServer(error: unknown): null {
  if (error instanceof StorageError) return null;
  throw error;
}
