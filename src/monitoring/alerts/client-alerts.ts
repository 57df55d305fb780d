/** Alerts about what clients experience: slow answers, lost sessions, refusals. */
import { LIMITS } from "../../health/index.ts";
import type { Alert, Step } from "../alert.ts";
import { WRITES } from "../expressions.ts";
import {
  doctor,
  limitClient,
  searchAllLogs,
  searchLog,
  setLive,
  largeParents,
  status,
  top,
} from "./steps.ts";

const findLoad: Step = { text: "Find the hot paths and the busiest clients.", ...top };
const checkDisks: Step = { text: "If the load is normal, compare fsync latencies.", ...status };

const overload: Alert["mitigation"] = [
  limitClient,
  { text: "High fsync latency: follow the EnsembleDiskSlow runbook." },
  {
    text:
      "A member uses a whole core, or all of its CPU limit: raise the limit. Observers can take " +
      "over reads. More voters do not make writes faster.",
  },
];

const writesSlow: Alert = {
  name: "EnsembleWritesSlow",
  source: "member",
  severity: "warning",
  expression:
    "histogram_quantile(0.99, sum by ($group, le) " +
    `(rate(ensemble_request_duration_seconds_bucket{$scope,${WRITES}}` +
    `[${LIMITS.latencyMinutes}m]))) > $<writeMs>`,
  minutes: 10,
  condition: "p99 write latency is above 500 ms",
  summary: "p99 write latency of $ensemble is {{ $value | humanizeDuration }}",
  meaning: "The p99 write latency, measured on the servers, is above 500 ms.",
  impact: "Locks and elections of applications are slow. A client's reads wait behind its writes.",
  diagnosis: [findLoad, checkDisks],
  mitigation: overload,
  pages: ["security/limits.md", "reference/performance.md"],
};

const requestsPileUp: Alert = {
  name: "EnsembleRequestsPileUp",
  source: "member",
  severity: "warning",
  expression: "outstanding_requests{$scope} > $<outstanding>",
  minutes: 10,
  condition: "a member has more than 100 outstanding requests",
  summary: "Member $member of $ensemble has {{ $value }} outstanding requests",
  meaning: "The member has had more than 100 outstanding requests at every scrape.",
  impact:
    "Latency rises. At `globalOutstandingLimit` the member stops reading from busy connections, " +
    "and their clients may time out.",
  diagnosis: [findLoad, checkDisks],
  mitigation: overload,
  pages: ["security/limits.md", "operate/cores.md"],
};

const sessionsExpire: Alert = {
  name: "EnsembleSessionsExpire",
  source: "member",
  severity: "warning",
  expression:
    "round(sum by ($group) (increase(stale_sessions_expired{$scope}" +
    `[${LIMITS.expiredSessions.minutes}m]))) > ` +
    `$<expiredSessions> + ${LIMITS.expiredSessions.share} * ` +
    "max by ($group) (global_sessions{$scope})",
  minutes: 0,
  condition: "many sessions expired in ten minutes",
  summary: "{{ $value }} sessions of $ensemble have expired in ten minutes",
  meaning:
    "In ten minutes, more than ten plus 10 % of the open sessions expired. Their clients sent " +
    "no heartbeat within the session timeout.",
  impact: "These clients have lost their ephemeral znodes, and so their locks and registrations.",
  diagnosis: [
    {
      text: "Check the leader's log: did the sessions expire all at once, or one by one?",
      ...searchAllLogs("Session expired"),
    },
    { text: "Check the servers for pauses and short timeouts.", ...doctor },
  ],
  mitigation: [
    { text: "All at once: look for a network or host failure on the client side." },
    { text: "One by one: a client is crash-looping, or exits without closing its session." },
    {
      text:
        "Clients pause for longer than their timeout, as in garbage collections: raise their " +
        "timeout. Servers grant at most `maxSessionTimeout`. Raise that in the configuration of " +
        "each member, and apply it without a restart.",
      ...setLive("maxSessionTimeout", 60_000),
    },
  ],
  pages: ["reference/configuration.md"],
};

const connectionsRefused: Alert = {
  name: "EnsembleConnectionsRefused",
  source: "member",
  severity: "warning",
  expression:
    `increase(connection_rejected{$scope}[${LIMITS.refusalMinutes}m]) > 0 or ` +
    'increase(ensemble_client_rejections_total{$scope,reason!="limit"}' +
    `[${LIMITS.refusalMinutes}m]) > ${LIMITS.rejections}`,
  minutes: 5,
  condition: "a member keeps rejecting clients",
  summary: "Member $member of $ensemble is rejecting clients",
  meaning:
    "Clients keep failing authentication, or have seen a later zxid. Or the member is at " +
    "`maxClientCnxns`, `maxCnxns`, its file descriptor limit, or the connection throttle. Or it " +
    "has no memory for their sessions and watches.",
  impact: "These clients cannot use this member. Other clients are not affected.",
  diagnosis: [
    { text: "Find the reason and the last client address.", ...status },
    {
      text: "Find details.",
      ...searchLog("Too many|Refusing|memory|authentication failed|handshake"),
    },
    { text: "See who is connected.", ...top },
  ],
  mitigation: [
    { text: "Authentication fails: renew the client's password, keytab, token or certificate." },
    { text: "A client has seen a later zxid: if the data was reset on purpose, restart it." },
    { text: "One program leaks connections: restart it. A process needs only one connection." },
    {
      text:
        "Many clients share an address, as behind NAT: raise `maxClientCnxns` in the " +
        "configuration of each member, and apply it without a restart.",
      ...setLive("maxClientCnxns", 300),
    },
    { text: "The member has no memory for clients: add memory, or delete znodes." },
    { text: "File descriptors are running out: follow the EnsembleFilesRunOut runbook." },
  ],
  pages: ["security/limits.md", "reference/configuration.md"],
};

const requestsTooLarge: Alert = {
  name: "EnsembleRequestsTooLarge",
  source: "member",
  severity: "warning",
  expression: [
    "ensemble_large_responses_total",
    "ensemble_large_requests_total",
    "large_requests_rejected",
  ]
    .map((name) => `increase(${name}{$scope}[${LIMITS.tooLargeMinutes}m]) > 0`)
    .join(" or "),
  minutes: 0,
  condition: "a reply or a request was too large",
  summary: "A reply or a request at member $member of $ensemble was too large",
  meaning:
    "A reply or a request was longer than `jute.maxbuffer` (1 MB by default), most often a list " +
    "of children. Or the member rejected a large request, because others had used up " +
    "`largeRequestMaxBytes`.",
  impact:
    "The client loses its connection. It usually reconnects and fails again, indefinitely. " +
    "ClickHouse gets an error instead.",
  diagnosis: [
    {
      text: "Find the client and the path in the log.",
      ...searchLog("jute.maxbuffer|invalid request|largeRequestMaxBytes"),
    },
    { text: "Find other znodes with many children.", ...largeParents },
  ],
  mitigation: [
    {
      text:
        "A znode has too many children: start the client with `-Djute.maxbuffer=8388608`, so " +
        "that " +
        "it works again. Then delete old children, or spread them over several parents.",
    },
    { text: "A request is too long: split it, or raise `jute.maxbuffer` on all servers." },
    { text: "Many large writes arrive at once: slow them down, or raise `largeRequestMaxBytes`." },
  ],
  pages: ["reference/configuration.md", "tools/shell.md"],
};

export const clientAlerts = [
  writesSlow,
  requestsPileUp,
  sessionsExpire,
  connectionsRefused,
  requestsTooLarge,
];
