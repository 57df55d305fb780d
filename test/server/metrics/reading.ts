/** The reading of an idle server. */
import { Summary } from "../../../src/base/index.ts";
import type { Reading } from "../../../src/server/metrics/metric-row.ts";
import { ServerMetrics } from "../../../src/server/metrics/server-metrics.ts";

export function reading(gauges: Partial<Reading["gauges"]> = {}): Reading {
  const counters = new ServerMetrics(0);
  return {
    counters,
    get namespaces() {
      return counters.namespaces.all;
    },
    syncMs: new Summary(),
    snapshotMs: new Summary(),
    gauges: {
      latencyMinMs: 0,
      latencyMeanMs: 0,
      latencyMaxMs: 0,
      packetsReceived: 0,
      packetsSent: 0,
      connections: 0,
      outstandingRequests: 0,
      largeReplies: 0,
      longRequests: 0,
      largeRequestsRefused: 0,
      requestsHeld: 0,
      changeReaders: 0,
      fileDescriptors: null,
      uptimeMs: 0,
      nodes: 5,
      watches: 0,
      ephemerals: 0,
      dataBytes: 0,
      globalSessions: 0,
      localSessions: 0,
      isStandalone: true,
      quorumSize: null,
      syncedObservers: 0,
      leader: null,
      logPendingBytes: 0,
      usageByRule: new Map(),
      busyParents: [],
      memory: { usedBytes: 0, room: undefined, refusedCount: 0 },
      quotas: [],
      tenants: [],
      quotaRefusals: new Map(),
      isQuorumPortMissing: false,
      tls: null,
      isDiskFull: false,
      isDiskStalled: false,
      isQuarantined: false,
      filesByKey: new Map(),
      safetyCodes: [],
      quarantineCount: 0,
      setAsideBytes: 0,
      deletedFiles: 0,
      missingFiles: 0,
      ...gauges,
    },
  };
}
