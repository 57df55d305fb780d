/**
 * The facts that checks evaluate. `gather/` collects them once. A fact that could not be collected
 * is an `UnavailableFact`, which has the reason and the way to get it. A check can thus never
 * mistake the lack of a fact for good news.
 */
import type { Cause, Mode, HostReport } from "../../admin/index.ts";
import type { DataRoom } from "../../health/index.ts";
import type { ConfigWarning } from "../../config/index.ts";
import type { BusyParent } from "../../tree/index.ts";
import type { QuorumConfig } from "../../wire/index.ts";
import type { Status } from "../status/status-result.ts";
import type { KnownSystem } from "./known-systems.ts";

export class UnavailableFact {
  /** A clause in lower case, such as "'cons' is not allowed". */
  readonly reason: string;
  /** An instruction, in lower case too. */
  readonly remedy: string;

  constructor(reason: string, remedy: string) {
    this.reason = reason;
    this.remedy = remedy;
  }
}

export type Known<Fact> = Fact | UnavailableFact;

export interface Facts {
  /** The configuration file and this machine; null if no file was given. */
  readonly file: FileFacts | null;
  /** The members of a running ensemble, dead ones too; empty if no ensemble was asked. */
  readonly servers: readonly ServerFacts[];
  /** The evaluation of `ensemble status` on these servers; null without servers. */
  readonly status: Status | null;
  readonly tree: Known<TreeFacts>;
}

/** The facts that both a file and a running server give. */
export interface Subject {
  /** The file, `host:port`, or the name of a pod. */
  readonly name: string;
  /** Null if unknown, and for a standalone server. */
  readonly id: number | null;
  /** Null for a standalone server. */
  readonly members: Known<QuorumConfig | null>;
  readonly settings: Known<Settings>;
  /** The only settings that a replicated ZooKeeper server reports: its system properties. */
  readonly properties?: Settings | undefined;
  readonly host: Known<HostReport>;
  readonly syncs: Known<FsyncStats>;
  /** Known only on Kubernetes. */
  readonly placement?: Placement | undefined;
}

export interface FileFacts extends Subject {
  /** The reason why a server would not start, apart from its id. */
  readonly refusal: string | null;
  /** What is wrong with the snapshots and logs; null if nothing is, or the server runs. */
  readonly corruption: string | null;
  /** The reason why `myid` cannot be used. */
  readonly idProblem: string | null;
  /** Ports of the file on which another program listens. */
  readonly takenPorts: readonly number[];
  /** The heap that `-Xmx` among the JVM flags allows a ZooKeeper server. */
  readonly javaHeapBytes: number | null;
  /** Whether everybody may administer the root of the stored tree. */
  readonly isRootOpen: Known<boolean>;
}

export interface ServerFacts extends Subject {
  readonly state: ServerState;
  /** Whether its list shares no member with that of the first server that was named. */
  readonly isForeign: boolean;
  /** The addresses at which the client port was reached. */
  readonly reachedAt: readonly string[];
  /** The paths of the data directories, which ZooKeeper reports too. */
  readonly folders: Known<readonly { readonly key: string; readonly path: string }[]>;
  readonly connections: Known<Connections>;
  /** The settings that the client port reports, which needs no access to the admin port. */
  readonly conf?: ReadonlyMap<string, string>;
  /** `maxSessionTimeout`. */
  readonly sessionTimeoutMaxMs: Known<number>;
  readonly openFiles: Known<{ readonly open: number; readonly max: number }>;
  readonly heapLimitBytes: Known<number>;
  readonly residentBytes: number | null;
  /** Only an Ensemble server that leads reports it. */
  readonly dataRoom?: DataRoom | null;
  /** The longest recent pause of the process. */
  readonly pauseMs: Known<number>;
  readonly clock: Known<ClockOffset>;
  /** The largest recent jump of the wall clock. */
  readonly clockJumpMs: Known<number>;
  /** The words that the server refuses, of those that monitoring and known systems send. */
  readonly refusedWords: Known<readonly string[]>;
  /** The Prometheus port, if it accepts no connection from here. */
  readonly closedMetricsPort: number | null;
  /** All nodes with a high counter of children. Only an Ensemble server that serves tells them. */
  readonly busyParents?: readonly BusyParent[] | undefined;
}

export type ServerState =
  | { readonly kind: "unaddressed" }
  | { readonly kind: "unconfirmed" }
  | { readonly kind: "silent"; readonly code: string; readonly message: string }
  | {
      readonly kind: "answers";
      /** Null while the server does not serve. */
      readonly mode: Mode | null;
      readonly causes: readonly Cause[];
      readonly isEnsemble: boolean;
      readonly ensembleId: string | null;
    };

/** Where Kubernetes runs a member. */
export interface Placement {
  readonly node?: string | undefined;
  readonly zone?: string | undefined;
  readonly memoryLimitBytes?: number | undefined;
}

export interface Settings {
  /** The keys that are set, by their names in the table of keys. */
  readonly texts: ReadonlyMap<string, string>;
  /** The warnings of the parser. */
  readonly warnings: readonly ConfigWarning[];
}

/** Fsync latency, from a disk test or since server startup. */
export interface FsyncStats {
  readonly count: number;
  readonly meanMs: number;
  readonly maxMs: number;
  readonly p99Ms: number | null;
}

export interface Connections {
  /** Connections with a session, by the client's IP address. */
  readonly byAddress: ReadonlyMap<string, number>;
  /** `maxClientCnxns`; 0 is unlimited. */
  readonly perAddressMax: number;
  /** The timeouts that were granted, by the session's id in hexadecimal. */
  readonly timeoutsMs?: ReadonlyMap<string, number>;
  /** Those that were asked for. Absent for ZooKeeper. */
  readonly askedMs?: ReadonlyMap<string, number>;
}

/** The server's clock minus this machine's is somewhere between these values. */
export interface ClockOffset {
  readonly minMs: number;
  readonly maxMs: number;
}

export interface TreeFacts {
  readonly isRootOpen: Known<boolean>;
  /** The nodes with the most data and the longest listings, the largest first. */
  readonly largest: readonly LargeNode[];
  /** The visited nodes with a high counter of children, the highest first. */
  readonly busyParents: readonly BusyParent[];
  readonly systems: readonly FoundSystem[];
  /** The reasons why parts of the tree were not visited. */
  readonly gaps: readonly UnavailableFact[];
}

export interface FoundSystem {
  readonly system: KnownSystem;
  readonly path: string;
  /** The owners of its visited ephemeral nodes, in hexadecimal. */
  readonly sessions: ReadonlySet<string>;
}

export interface LargeNode {
  readonly path: string;
  readonly kind: "data" | "children";
  /** For a listing that was too long to fetch, the least that it can have. */
  readonly bytes: number;
  readonly children: number;
}
