/** What the operator records about an ensemble. `record.ts` reads and changes it. */
import type { TlsStatus } from "../api/status-schema.ts";
import type { CopySource, StagingOrder } from "../desired/member-orders.ts";

/** The two sets of pods. */
export type Component = "members" | "observers";

/** The number of pods in each set. */
export interface Sizes {
  readonly members: number;
  readonly observers: number;
}

/** A server of the imported ensemble, as it was found. */
export interface ImportedServer {
  readonly sid: number;
  /** The address at which it serves clients: a host name or IP address, and a port. */
  readonly address: string;
  /** Its line `server.N=…`, by which members find it. */
  readonly line: string;
}

/** The last transaction of each archive that a restore has superseded, in hexadecimal, by name. */
export type ArchiveEnds = Readonly<Record<string, string>>;

/** What later operations keep of the earlier ones. */
interface Lineage {
  /** Present if the ensemble began as a copy. */
  readonly copiedFrom?: CopySource;
  /** The identities that it had before earlier operations, the newest first; absent if none. */
  readonly earlierUids?: readonly string[];
  /** Absent until a member has asked for its first data, and for restores up to 0.5.0. */
  readonly archiveEnds?: ArchiveEnds;
}

/** An operation that gives up data of a running ensemble. */
interface Replacement extends Lineage {
  /** The ensemble's identity before. Members whose volumes have it start empty. */
  readonly lostUid: string;
  /** The last transaction of the data that the ensemble continues with. */
  readonly zxid: bigint;
  /** The last known zxids of the other members, by ascending id; null if a zxid is unknown. */
  readonly others: readonly { readonly sid: number; readonly zxid: bigint | null }[];
}

/** The ensemble continues with the data of one member. */
export interface QuorumRecovery extends Replacement {
  readonly operation: "quorumRecovery";
  readonly survivor: number;
}

/** The voters have archived data from `source` on their volumes, and switch to it together. */
interface StagedRestore extends Replacement {
  readonly operation: "stagedRestore";
  readonly source: string;
  /** The voters, and the highest epoch before the restore. */
  readonly staged: { readonly voters: readonly number[]; readonly epoch: number };
}

/** All members stop, and `survivor` gets archived data from `source` when it starts. */
interface UnstagedRestore extends Replacement {
  readonly operation: "unstagedRestore";
  readonly source: string;
  readonly survivor: number;
}

/** The first member of a new ensemble gets archived data from `source` when it starts. */
interface Bootstrap extends Lineage {
  readonly operation: "bootstrap";
  readonly source: string;
  readonly zxid: bigint;
}

/** Volumes with the identity `lostUid` of another `Ensemble` keep their data under a new one. */
interface Copy extends Lineage {
  readonly operation: "copy";
  readonly lostUid: string;
  readonly copiedFrom: CopySource;
}

/** The operation that gave an ensemble a new identity, as it was recorded. */
export type RecordedRecovery = QuorumRecovery | StagedRestore | UnstagedRestore | Bootstrap | Copy;

/** A recovery or a restore, and the identity that it gave the ensemble. */
export interface Renewal {
  readonly ensembleUid: string;
  readonly recovery: RecordedRecovery;
}

/** The operator's records in the status. They cannot be found out in any other way. */
export interface Recorded {
  /**
   * The phase of the ensemble; null before anything was created. Forming lasts from before the
   * first pod until a quorum has served. Importing lasts until the servers of another ensemble have
   * left. After that the ensemble is Running. During a recovery it is Recovering until the survivor
   * serves.
   */
  readonly phase: "Forming" | "Importing" | "Running" | "Recovering" | null;
  /** Members that may form the ensemble from empty volumes; empty once the ensemble runs. */
  readonly founders: readonly number[];
  /** The identity that every volume of this ensemble has. */
  readonly ensembleUid: string | null;
  /**
   * The number of pods that must exist. It is raised before a pod is created, and lowered after its
   * member has left the membership. After hibernation or the loss of a StatefulSet, the operator
   * restores these sizes. While members are added or removed one by one, they differ from the
   * spec.
   */
  readonly sizes: Sizes;
  /** The id of the first voting member: 1, or the first id above those of imported servers. */
  readonly firstSid: number;
  /** The imported servers, even after they have left. */
  readonly imported: readonly ImportedServer[];
  /** The last recovery, even after it is complete; null if there never was one. */
  readonly recovery: RecordedRecovery | null;
  /** The archived data that voters get while they serve. @default null */
  readonly staging?: StagingOrder | null;
  /** Absent for an ensemble that never had a choice of TLS. */
  readonly tls?: TlsStatus | undefined;
  /** The step of SASL between the members, 0 to 3. @default 0 */
  readonly saslStep?: number | undefined;
}
