/** The options of a replica, and its callbacks to the layer of clients and sessions. */
import type { LookupFunction } from "node:net";
import type { Clock } from "../../base/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import type { Storage } from "../../storage/index.ts";
import type { TreeListener } from "../../tree/index.ts";
import type { FrameLimits, Membership, Peer, PeerEvent } from "../../zab/index.ts";
import type { Endpoint } from "../net/endpoint.ts";
import type { LearnerEndpoints } from "../peers/learner-ports.ts";
import type { MemberProof } from "../peers/member-proof.ts";
import type { PeerAnomalies } from "../peers/peer-anomalies.ts";
import type { PeerTransport } from "../peers/peer-transport.ts";
import type { EnsembleView } from "../reconfig/index.ts";
import type { LoadOptions } from "./load-state.ts";
import type { AppliedTxn, ReplicatedTreeOptions, WaitingClients } from "./replicated-tree.ts";
import type { SnapshotInterval } from "./snapshot-interval.ts";

/** Callbacks to the layer of clients and sessions. */
export interface ReplicaListener extends WaitingClients {
  readonly treeListener: TreeListener;
  event(event: PeerEvent): void;
  /** Called when a committed transaction was applied to the tree. */
  applied(applied: AppliedTxn): void;
  /** Called before each run that may still be truncated, even ahead of the role event. */
  suspend(): void;
  /** Called after each of its transactions. */
  appliedUndecided(applied: AppliedTxn): void;
  /** Called when a sync can be answered; `token` is the one that was passed to the core for it. */
  synced(token: unknown): void;
  /** Called after the last of consecutive transactions, syncs or events. */
  endBatch(): void;
  /** Called at the end of a turn, to send the gathered output to clients. */
  flush(): void;
  /** Called when the log was cut after `zxid`. */
  truncated(zxid: bigint): void;
  /** Called when the tree was replaced; watches and pending requests of the old tree are void. */
  treeReplaced(): void;
  failed(error: unknown): void;
}

export interface ReplicaOptions extends ReplicatedTreeOptions, LearnerEndpoints {
  readonly config: ServerConfig;
  readonly view: EnsembleView;
  readonly peer: Peer;
  readonly storage: Storage;
  readonly load: LoadOptions;
  readonly clock: Clock;
  readonly peerEndpoints: ReadonlyMap<bigint, Endpoint>;
  /** Called when the core learns of another configuration, in force or proposed. */
  readonly configChanged: (active: Membership, lastSeen?: Membership, heard?: Membership) => void;
  /** Called when this server begins to serve, or serves under another configuration. */
  readonly served: () => void;
  /** Resolves the host names of peers. @default the system's resolver */
  readonly lookup: LookupFunction | undefined;
  readonly transport: PeerTransport;
  readonly proof: MemberProof;
  readonly anomalies: PeerAnomalies;
  readonly packetBytesMax: number;
  /** Bytes that may wait for a learner's own disk before it reads no more from its leader. */
  readonly unsyncedBytesMax: number;
  /** The same object that the core keeps up to date. */
  readonly frameLimits: FrameLimits;
  /** Learners get the log instead of a snapshot up to this multiple of the snapshot's size. */
  readonly snapshotSizeFactor: number;
  /** Returns how much log may be written before the next snapshot. */
  readonly snapshotEvery: (nodeCount: number) => SnapshotInterval;
  /** A leader steps down when a single fsync takes this long. */
  readonly diskStallLimitMs: number;
  /** Whether a disk lacks space for new files. Log preallocation can hide that for long. */
  readonly lacksSpace: () => boolean;
  /** Whether a tree that differs from a quorum's is set aside and fetched again. */
  readonly resyncs: boolean;
  /** Whether snapshots and logs that are no longer needed are removed. */
  readonly purges: boolean;
}
