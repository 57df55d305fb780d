/** Public API of `recipes/`: what programs build on a client. */
export { Barrier } from "./barrier.ts";
export type { CacheChange, CachedNode } from "./cache/cached-tree.ts";
export { LiveConfig, type ConfigParser, type LiveConfigOptions } from "./cache/live-config.ts";
export { TreeCache, type TreeCacheOptions } from "./cache/tree-cache.ts";
export type { Content } from "./content.ts";
export { Counter, type CounterFormat, type CounterOptions } from "./counter.ts";
export { DoubleBarrier } from "./double-barrier.ts";
export type { GroupLayoutName } from "./groups/group-layouts.ts";
export { Group, type GroupOptions, type Member } from "./groups/group.ts";
export { Partitioner, type PartitionerOptions, type Share } from "./groups/partitioner.ts";
export type { NewServiceInstance, ServiceInstance } from "./groups/service-instance.ts";
export { ServicePool, type PickOptions } from "./groups/service-pool.ts";
export { ServiceRegistration, Services } from "./groups/services.ts";
export { Hold } from "./hold.ts";
export { KeptNode } from "./kept-node.ts";
export type { AcquireOptions } from "./locks/contend.ts";
export { Election } from "./locks/election.ts";
export type { Candidate, ElectionLayoutName, ElectionOptions } from "./locks/election.ts";
export type { LeaderLatch } from "./locks/leader-latch.ts";
export { isWriter, type LockLayoutName } from "./locks/lock-layouts.ts";
export { Lock, type LockOptions } from "./locks/lock.ts";
export { MultiHold, MultiLock } from "./locks/multi-lock.ts";
export type { Participant, Participants } from "./locks/participants.ts";
export { QueuedLock } from "./locks/queued-lock.ts";
export { ReadWriteLock } from "./locks/read-write-lock.ts";
export { ReentrantLock } from "./locks/reentrant-lock.ts";
export type { HeldWork } from "./locks/run-while-held.ts";
export { Semaphore } from "./locks/semaphore.ts";
export { childrenOf } from "./nodes.ts";
export type { ReleaseOptions, DoneOptions, QueueItem } from "./queues/queue-item.ts";
export { dueMsOf, queueLayouts } from "./queues/queue-layouts.ts";
export type { QueueLayoutName, QueueOrder } from "./queues/queue-layouts.ts";
export { Queue, type ItemsOptions, type PutOptions, type QueueOptions } from "./queues/queue.ts";
export { ReadBacklog } from "./read-backlog.ts";
export { isPartOf, recognize } from "./recognize/recognize.ts";
export { readRoster, type Lineup } from "./recognize/roster.ts";
export type { NodeReader, Shape } from "./recognize/shape.ts";
export { orNull, pauseBeforeRetry, unlessAborted, withRetry } from "./retry.ts";
export { RUN_NODES, parseRun, type Run } from "./run-format.ts";
export { deleteInBatches, scanSubtree, type ScannedNode, type SubtreeScan } from "./subtree.ts";

/** @public Version 0.1.0 offered these here. */
export { pauseBeforeRetry as pause, withRetry as patiently } from "./retry.ts";
/** @public */
export { hasCode } from "../client/index.ts";
