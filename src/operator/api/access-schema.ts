/**
 * The schemas for access to an ensemble and for its monitoring: Services, network policy, and
 * the objects for Prometheus.
 */
import { PORT_MAX } from "../../base/index.ts";
import { THRESHOLDS } from "../../monitoring/index.ts";
import {
  NAME_LENGTH_MAX,
  preset,
  choice,
  group,
  flag,
  whole,
  text,
  matching,
  word,
  textMap,
  optionalList,
  list,
  handedOn,
  keyedList,
  required,
  setOf,
  type Rule,
} from "./fields.ts";

const ANNOTATION_LENGTH_MAX = 4096;
const LABEL_LENGTH_MAX = 63;
/** Longest address range in text: an IPv6 one. */
const RANGE_LENGTH_MAX = 43;

const LOAD_BALANCER_RULES: readonly Rule[] = [
  {
    rule: "!has(self.loadBalancerClass) || self.type == 'LoadBalancer'",
    message: "Expected loadBalancerClass to be set only with type LoadBalancer",
  },
  {
    rule:
      "!has(self.loadBalancerSourceRanges) || size(self.loadBalancerSourceRanges) == 0 || " +
      "self.type == 'LoadBalancer'",
    message: "Expected loadBalancerSourceRanges to be set only with type LoadBalancer",
  },
];

const LOAD_BALANCER_FIELDS = {
  annotations: textMap("Annotations of the Service.", ANNOTATION_LENGTH_MAX),
  loadBalancerClass: text("The class of the load balancer; the cluster's default unless set."),
  loadBalancerSourceRanges: list(
    "Addresses from which the load balancer accepts connections; all unless set.",
    text("A range such as 10.0.0.0/8.", RANGE_LENGTH_MAX),
    64,
  ),
};

const CLIENT_PORT =
  "Its port, which can change at any time. Members keep listening at 2181, or at their " +
  "first port.";

function dnsLabel(description: string) {
  return matching(description, LABEL_LENGTH_MAX, {
    pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$",
    expected: "a name of lower-case letters, digits and '-'",
  });
}

const ALIASES = keyedList(
  "More Services for the members, such as those of the servers that they have replaced. They " +
    "begin when an import has ended. An existing Service is taken over only if its annotation " +
    "ensemble.dev/successor names this ensemble.",
  choice("A Service.", {
    name: required(dnsLabel("Its name.")),
    port: required(whole("Its port.", [1, PORT_MAX])),
    clusterIP: text("Its address, or None; any free one unless set.", RANGE_LENGTH_MAX),
  }),
  32,
  "name",
);

const POD_ALIASES = choice(
  "Host names of former pods, as HOST.SERVICE. Each leads to the Service for clients, with its " +
    "port. They begin like aliases.",
  {
    service: required(dnsLabel("The name of their headless Service.")),
    hosts: required(setOf("The names of the pods.", dnsLabel("A name such as zk-0."), 99)),
  },
);

/** `spec.service` */
export const SERVICE_SCHEMA = group("How clients reach the members.", {
  client: group(
    "The Service for all members that serve clients; it has the name of the ensemble.",
    {
      type: preset(
        word("The type of the Service.", ["ClusterIP", "NodePort", "LoadBalancer"]),
        "ClusterIP",
      ),
      port: preset(whole(CLIENT_PORT, [1024, PORT_MAX]), 2181),
      nodePort: whole("The port on every node; any free one unless set.", [1, PORT_MAX]),
      ...LOAD_BALANCER_FIELDS,
    },
    [
      ...LOAD_BALANCER_RULES,
      {
        rule: "!has(self.nodePort) || self.type != 'ClusterIP'",
        message: "Expected nodePort to be set only with type NodePort or LoadBalancer",
      },
      {
        rule: "!has(self.port) || !(self.port in [2888, 3888, 7000, 8080])",
        message: "Expected port not to be one that members use themselves (2888, 3888, 7000, 8080)",
      },
    ],
  ),
  external: choice(
    "A Service for each member, for clients outside the cluster; none unless set.",
    {
      type: preset(
        word("The type of these Services.", ["NodePort", "LoadBalancer"]),
        "LoadBalancer",
      ),
      ...LOAD_BALANCER_FIELDS,
    },
    LOAD_BALANCER_RULES,
  ),
  aliases: ALIASES,
  podAliases: POD_ALIASES,
});

/** `spec.metrics` */
export const METRICS_SCHEMA = group("Objects for Prometheus and Grafana.", {
  serviceMonitor: group("A ServiceMonitor for the members.", {
    enabled: preset(flag("Whether to create it."), false),
    labels: textMap("Labels by which Prometheus selects it.", LABEL_LENGTH_MAX),
    intervalSeconds: preset(whole("Seconds between two scrapes.", [1, 3600]), 30),
  }),
  rules: group("A PrometheusRule with alerts.", {
    enabled: preset(flag("Whether to create it."), false),
    labels: textMap("Labels by which Prometheus selects it.", LABEL_LENGTH_MAX),
    thresholds: choice(
      "Other limits for these alerts. Commands and conditions keep the defaults.",
      Object.fromEntries(
        Object.entries(THRESHOLDS).map(([name, { per, description }]) => [
          name,
          whole(description, [0, per === 100 ? 100 : 1_000_000]),
        ]),
      ),
    ),
    runbookUrl: matching(
      "Address of a copy of docs/runbooks, for the annotation runbook_url of alerts.",
      NAME_LENGTH_MAX,
      {
        pattern: "^https?://[^ {}]+$",
        expected: "an address that begins with http:// or https://",
      },
    ),
  }),
  // A default would reach every object, and an older operator refuses unknown fields.
  dashboard: choice("A ConfigMap with a dashboard, for Grafana's sidecar.", {
    enabled: preset(flag("Whether to create it."), false),
    labels: textMap("More labels; grafana_dashboard is 1 unless set.", LABEL_LENGTH_MAX),
    annotations: textMap("Annotations, such as the one for a folder.", ANNOTATION_LENGTH_MAX),
  }),
});

/** `spec.networkPolicy` */
export const NETWORK_POLICY_SCHEMA = group(
  "Access to the members' ports. Only members can reach the quorum's ports.",
  {
    enabled: preset(flag("Whether to create a NetworkPolicy."), true),
    clients: list(
      "Peers that may connect as clients; all unless set.",
      handedOn("A peer as in a NetworkPolicy."),
      64,
    ),
    monitoring: list(
      "Peers that may read metrics; all unless set.",
      handedOn("A peer as in a NetworkPolicy."),
      64,
    ),
    egress: optionalList(
      "If set, even to an empty list, members and the pods of backups may connect to each " +
        "other, to name servers, and as these rules say, such as to a bucket or a KDC.",
      handedOn("A rule as in a NetworkPolicy."),
      64,
    ),
  },
);
