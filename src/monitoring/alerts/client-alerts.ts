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

const whoLoads: Step = { text: "See which paths and clients make the load.", ...top };
const checkDisks: Step = { text: "If the load is as usual, compare the sync times.", ...status };

const overload: Alert["mitigation"] = [
  limitClient,
  { text: "Syncs are slow: follow the runbook of EnsembleDiskSlow." },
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
  condition: "one write in a hundred takes more than 500 ms",
  summary: "Writes to $ensemble take up to {{ $value | humanizeDuration }}",
  meaning: "One write in a hundred takes more than half a second, measured at the servers.",
  impact: "Locks and elections of applications are slow. A client's reads wait behind its writes.",
  diagnosis: [whoLoads, checkDisks],
  mitigation: overload,
  pages: ["security/limits.md", "reference/performance.md"],
};

const requestsPileUp: Alert = {
  name: "EnsembleRequestsPileUp",
  source: "member",
  severity: "warning",
  expression: "outstanding_requests{$scope} > $<outstanding>",
  minutes: 10,
  condition: "more than 100 requests wait at a member",
  summary: "{{ $value }} requests wait at member $member of $ensemble",
  meaning: "The member has had more than 100 unanswered requests at every scrape.",
  impact:
    "Answers come late. At `globalOutstandingLimit` the member stops reading from busy " +
    "connections, and their clients may time out.",
  diagnosis: [whoLoads, checkDisks],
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
    "More sessions expired than ten plus a tenth of the open ones. Their clients were silent for " +
    "a whole session timeout.",
  impact: "These clients have lost their ephemeral nodes, and so their locks and registrations.",
  diagnosis: [
    {
      text: "Read in the leader's log whether the sessions expired at once or one by one.",
      ...searchAllLogs("Session expired"),
    },
    { text: "Check the servers for pauses and short timeouts.", ...doctor },
  ],
  mitigation: [
    { text: "All at once: a network or a machine of the clients failed. Look there." },
    { text: "One by one: a program crashes in a loop, or exits without closing its session." },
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
  expression: `increase(connection_rejected{$scope}[${LIMITS.refusalMinutes}m]) > 0`,
  minutes: 5,
  condition: "a member keeps refusing connections",
  summary: "Member $member of $ensemble refuses connections",
  meaning:
    "The member is at a limit: `maxClientCnxns` for one address, `maxCnxns` for all, its file " +
    "descriptors, or the connection throttle.",
  impact: "New clients cannot connect to this member. Connected clients are not affected.",
  diagnosis: [
    { text: "Read which limit it is, and for which address.", ...searchLog("Too many|Refusing") },
    { text: "See who is connected.", ...top },
  ],
  mitigation: [
    { text: "One program leaks connections: restart it. A process needs only one connection." },
    {
      text:
        "Many clients share an address, as behind NAT: raise `maxClientCnxns` in the " +
        "configuration of each member, and apply it without a restart.",
      ...setLive("maxClientCnxns", 300),
    },
    { text: "File descriptors are running out: follow the runbook of EnsembleFilesRunOut." },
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
    "of children. Or the member refused a large request, because others had used up " +
    "`largeRequestMaxBytes`.",
  impact: "The client loses its connection. It usually reconnects and fails again, indefinitely.",
  diagnosis: [
    {
      text: "Read which client and which path it was.",
      ...searchLog("jute.maxbuffer|invalid request|sent what cannot be read|largeRequestMaxBytes"),
    },
    { text: "Find other nodes with many children.", ...largeParents },
  ],
  mitigation: [
    {
      text:
        "A node has too many children: start the client with `-Djute.maxbuffer=8388608`, so that " +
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
