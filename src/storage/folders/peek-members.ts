/** Tells which members a server will start with, before its directories are open. */
import { QuorumConfigError, hasVoterBesides, parseQuorumConfig } from "../../wire/index.ts";
import type { QuorumConfig } from "../../wire/index.ts";
import type { StorageOptions } from "../storage-options.ts";
import { peekFolders } from "./peek-folders.ts";

/** What the configuration file says. */
type Stated = Pick<StorageOptions, "dataDir" | "dataLogDir"> &
  Pick<QuorumConfig, "servers"> & {
    readonly replicated: boolean;
    readonly configVersion: bigint;
    readonly myId: bigint | null;
  };

interface PeekedMembers {
  readonly hasOtherVoters: boolean;
  /** Whether they come from a reconfiguration or a recovery. */
  readonly areChosen: boolean;
}

/** The saved membership overrides a file that is not newer. @throws StorageError */
export async function peekMembers(stated: Stated): Promise<PeekedMembers> {
  const { replicated, configVersion, myId } = stated;
  if (!replicated) return { hasOtherVoters: false, areChosen: false };
  const saved = await peekSaved(stated);
  const isSaved = saved !== null && saved.version >= configVersion;
  return {
    hasOtherVoters: hasVoterBesides(isSaved ? saved : stated, myId),
    areChosen: isSaved || configVersion > 0n,
  };
}

async function peekSaved(stated: Stated): Promise<QuorumConfig | null> {
  const { activeConfig } = await peekFolders(stated);
  try {
    return activeConfig === null ? null : parseQuorumConfig(activeConfig);
  } catch (error) {
    // The start explains what is wrong with it.
    if (error instanceof QuorumConfigError) return null;
    throw error;
  }
}
