/** Public API of `tree/`: the replicated state, and how requests read and change it. */
export { AclTable } from "./access/acl-table.ts";
export { fixAcl, isAllowed, isSuper, withoutHashes } from "./access/acl.ts";
export { publicPerms, type OpenNodes } from "./access/open-nodes.ts";
export { StoredAcls } from "./access/stored-acls.ts";
export { TENANCY_PATH, correctedAcl, isClientsOwn, stateOfTenant } from "./access/tenant-acls.ts";
export { isTokenSubject, isUriId } from "./access/workload-ids.ts";
export { setLongCrc32 } from "./crc32.ts";
export { CONFIG_PATH, DataTree } from "./data-tree.ts";
export type { ConfigView } from "./reads/config-view.ts";
export { DigestCheck, isDone, newestChange } from "./digest-check.ts";
export { DIGEST_VERSION } from "./digest.ts";
export { NamespaceLoad } from "./namespace-load.ts";
export { isBusyCounter, rankParents } from "./nodes/child-counter.ts";
export type { BusyParent } from "./nodes/child-counter.ts";
export { NodeKind, nodeKind, ttlOf, ttlOwner } from "./nodes/node-kind.ts";
export type { AclChange, TreeListener } from "./nodes/node-store.ts";
export { NodeTable } from "./nodes/node-table.ts";
export { PathKey, setHashSecret } from "./nodes/path-key.ts";
export { ZNode } from "./nodes/znode.ts";
export { quotaValue, formatQuotaValues, parseQuotaValues } from "./quota-values.ts";
export type { QuotaValues } from "./quota-values.ts";
export type { KeeperOptions } from "./reads/keeper-reads.ts";
export { findLargestSubtrees, type Subtree } from "./reads/largest-subtrees.ts";
export type { ReplyRest } from "./reads/listings.ts";
export { ReadService, type ReadContext } from "./reads/reads.ts";
export { ReplyLimitError, SearchLimitError } from "./reads/reply-budget.ts";
export { WatchTable, type WatchAllowance, type Watcher } from "./reads/watches.ts";
export { SessionTracker, type SessionOwner } from "./session-tracker.ts";
export { TreeRecovery } from "./tree-recovery.ts";
export { isEphemeral, multiCreateType } from "./writes/create-mode.ts";
export { isDue, isTtlNode } from "./writes/due-nodes.ts";
export type { LimitOptions, QuotaExcess } from "./writes/limits.ts";
export { SubtreeIndex } from "./subtree-index.ts";
export { ENTRIES_MAX, NODE_BYTES, textHeapBytes } from "./nodes/footprint.ts";
export type { FootprintLimitOptions, MemoryShares, TreeBytes } from "./writes/footprint-limit.ts";
export type {
  AskedConfig,
  PrepareOptions,
  PrepareRequest,
  ReconfigGate,
} from "./writes/prepare-request.ts";
export { Preparer } from "./writes/prepare.ts";
export { TxnReply, type WaitingRequest } from "./writes/txn-reply.ts";
export { idBytes } from "./writes/txn-size.ts";
export type { WriteResults } from "./writes/write-results.ts";
