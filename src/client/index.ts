/** Public API of `client/`: connects to an ensemble and sends requests. */
/// <reference types="node" preserve="true" />
export { checkArgument, checkOptions, is, type Rule, type Rules } from "./arguments.ts";
export { mapInBatches } from "./bulk-reads.ts";
export { createMarked, deleteForSure } from "./protected-create.ts";
export type { CreatedNode } from "./protected-create.ts";
export { combineChanges, snapshotSink, type ChangeSet } from "./changes/follow-changes.ts";
export { callGuarded } from "./client-events.ts";
export type { ErrorListener, FailureContext, StateListener } from "./client-events.ts";
export type { ClientLogger } from "./client-logger.ts";
export { accessIn, fixedSession } from "./client-options.ts";
export type {
  Access,
  AddWatchOptions,
  ChangesOptions,
  ClientOptions,
  CreateModeName,
  CreateOptions,
  CreateOrSetOptions,
  Credentials,
  DeleteSubtreeOptions,
  EnsurePathOptions,
  ReadOptions,
  ReconfigureOptions,
  RequestOptions,
  WatchOptions,
} from "./client-options.ts";
export { tlsOf } from "./client-session.ts";
export { EnsembleClient, connect } from "./client.ts";
export { deletionBatches } from "./delete-subtree.ts";
export { digestAcl } from "./digest-acl.ts";
export { EventStream } from "./event-stream.ts";
export { endOf, failureKind } from "./failure-kind.ts";
export { textOf, toJson, valueOf } from "./node-values.ts";
export type { TextAndStat, ValueAndStat } from "./node-values.ts";
export type { EnsembleConfig, MembershipChange } from "./reconfiguration.ts";
export type { AclAndStat, ChildrenAndStat, ClientIdentity, DataAndStat } from "./replies.ts";
export { RETRY_DELAY_MS, retry } from "./retry.ts";
export { parseConnectString } from "./servers/connect-string.ts";
export type { ServerAddress } from "./servers/connect-string.ts";
export type { SessionState } from "./session/session-request.ts";
export { SessionEndedError } from "./session/session-signal.ts";
export { tellOfRemoval } from "./session/watch-table.ts";
export type { WatchEvent, WatchEventType, Watcher } from "./session/watch-table.ts";
export type { SideWatch } from "./side-watch.ts";
export { withStoredOwner } from "./stored-owner.ts";
export { Transaction } from "./transaction-builder.ts";
export type { CreateInTransaction } from "./transaction-builder.ts";
export { copyData } from "./transaction.ts";
export type { CreateNode, NodeData, TransactionOp, TransactionResult } from "./transaction.ts";
export { negotiatorOf, type Negotiator } from "./transport/sasl-mechanisms.ts";
export type { DigestLogin, KerberosLogin, SaslOptions } from "./transport/sasl-mechanisms.ts";
export { FeedSession, askKind } from "./transport/transport-feed.ts";
export type { ServerKind } from "./transport/transport-feed.ts";
export { plainSocketError } from "./transport/transport-node.ts";
export type { TlsOptions } from "./transport/transport-node.ts";
export type { Transport, TransportConnection, TransportHandlers } from "./transport/transport.ts";
export type { RemovableWatches } from "./watch-removal.ts";
export { MultiError, ZkError, hasCode } from "./zk-error.ts";
export type { ZkErrorCode, ZkErrorOptions } from "./zk-error.ts";
