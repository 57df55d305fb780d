/**
 * ZooKeeper keys that mean nothing to this server: details of the Java server, and client settings
 * that appear in server files.
 */
import { checkedLine, noEffect, type ConfigKey } from "./config-key.ts";

/** Keys about threads, caches and classes of the Java server. */
export const JVM_KEYS: readonly ConfigKey[] = [
  "advancedFlowControlEnabled",
  "bitHashCacheSize",
  "commitProcessor.*",
  "configuration",
  "controllerPort",
  "follower.*",
  "forceSnapshotSync",
  "forward_learner_requests_to_commit_processor_disabled",
  "intBufferStartingSizeBytes",
  "jmx.*",
  "leader.ackLoggingFrequency",
  "leader.closeSocketAsync",
  "leader.nodelay",
  "leaderConnectDelayDuringRetryMs",
  "learner.*",
  "maxGetChildrenResponseCacheSize",
  "maxInProcessingDeadWatchers",
  "maxResponseCacheSize",
  "netty.*",
  "nio.*",
  "outstandingHandshake.limit",
  "pathStats.*",
  "request.timeout",
  "request_throttler.*",
  "serverCnxnFactory",
  "skipLearnerRequestToNextProcessor",
  "watchManagerName",
  "watcherCleanIntervalInSeconds",
  "watcherCleanThreadsNum",
  "watcherCleanThreshold",
]
  .map((name): ConfigKey => noEffect(name, "Specific to the Java server."))
  .concat(
    checkedLine(noEffect("jvm.pause.monitor", "Monitors JVM pauses."), "boolean"),
    ["jvm.pause.info-threshold.ms", "jvm.pause.sleep.time.ms", "jvm.pause.warn-threshold.ms"].map(
      (name) => checkedLine(noEffect(name, "Tunes the JVM pause monitor."), "integer"),
    ),
  );

/** Keys that ZooKeeper's clients and tests read from the same system properties. */
export const FOREIGN_KEYS: readonly ConfigKey[] = [
  "client.secure",
  "clientCnxnSocket",
  "disableAutoWatchReset",
  "hostProvider.*",
  "kinit",
  "sasl.client",
  "sasl.client.*",
  "sasl.clientconfig",
  "server.principal",
  "server.realm",
  "shuffleDnsResponse",
  "test.*",
  "testingonly.*",
  "version",
].map((name) => noEffect(name, "A setting of ZooKeeper's clients or tests.", "this is a server"));
