/**
 * The schemas for access to an ensemble and for its monitoring: Services, network policy, and
 * the objects for Prometheus.
 */
import { PORT_MAX } from "../../base/index.ts";
import { THRESHOLDS } from "../../monitoring/index.ts";
import {
  NAME_LENGTH_MAX,
  withDefault,
  strictObject,
  group,
  flag,
  intRange,
  text,
  matching,
  dnsLabel,
  DNS_LABEL,
  enumOf,
  stringMap,
  optionalList,
  list,
  passThrough,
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
  annotations: stringMap("Annotations of the Service.", ANNOTATION_LENGTH_MAX),
  loadBalancerClass: text("The load balancer class. Defaults to the cluster's."),
  loadBalancerSourceRanges: list(
    "Addresses from which the load balancer accepts connections. Required unless clients must " +
      "authenticate, or spec.networkPolicy.clients restricts them.",
    text("A range such as 10.0.0.0/8.", RANGE_LENGTH_MAX),
    64,
  ),
};

const CLIENT_PORT =
  "The Service port; can be changed at any time. Members keep listening on 2181, or on the " +
  "port that they were created with.";

// One wildcard in the certificate covers all members. Clients refuse one such as *.com.
const ADVERTISED_HOST = matching(
  "The DNS name of each member's Service, such as {pod}.zk.example.com. Clients of these " +
    "Services discover these names instead of the internal ones. {pod} is the pod's name, also " +
    "in the annotations. Setting or removing it restarts the members.",
  NAME_LENGTH_MAX,
  {
    pattern: `^([a-z0-9][-a-z0-9]*)?[{]pod[}]([-a-z0-9]*[a-z0-9])?([.]${DNS_LABEL}){2,}$`,
    expected: "a DNS name of three or more labels, with {pod} in the first",
  },
);

const ALIASES = keyedList(
  "Additional Services for the members, such as those of replaced servers. Created after any " +
    "import has completed. An existing Service is taken over only if its ensemble.dev/successor " +
    "annotation names this ensemble.",
  strictObject("A Service.", {
    name: required(dnsLabel("Its name.")),
    port: required(intRange("Its port.", [1, PORT_MAX])),
    clusterIP: text("Its cluster IP, or None. Allocated if unset.", RANGE_LENGTH_MAX),
  }),
  32,
  "name",
);

const POD_ALIASES = strictObject(
  "Host names of former pods, as HOST.SERVICE. Each resolves to the client Service and uses " +
    "its port. Created at the same time as aliases.",
  {
    service: required(dnsLabel("The name of their headless Service.")),
    hosts: required(setOf("The names of the pods.", dnsLabel("A name such as zk-0."), 99)),
  },
);

/** `spec.service` */
export const SERVICE_SCHEMA = group("How clients reach the members.", {
  client: group(
    "The client Service, named after the ensemble. It selects all members that serve clients.",
    {
      type: withDefault(
        enumOf("The type of the Service.", ["ClusterIP", "NodePort", "LoadBalancer"]),
        "ClusterIP",
      ),
      port: withDefault(intRange(CLIENT_PORT, [1024, PORT_MAX]), 2181),
      nodePort: intRange("The node port. Allocated if unset.", [1, PORT_MAX]),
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
  external: strictObject(
    "A Service for each member, for clients outside the cluster. Default: none.",
    {
      type: withDefault(
        enumOf("The type of these Services.", ["NodePort", "LoadBalancer"]),
        "LoadBalancer",
      ),
      advertisedHost: ADVERTISED_HOST,
      ...LOAD_BALANCER_FIELDS,
    },
    LOAD_BALANCER_RULES,
  ),
  ipFamilyPolicy: enumOf(
    "The IP family policy of all Services except that of podAliases. Default: SingleStack.",
    ["SingleStack", "PreferDualStack", "RequireDualStack"],
  ),
  aliases: ALIASES,
  podAliases: POD_ALIASES,
});

/** `spec.metrics` */
export const METRICS_SCHEMA = group("Objects for Prometheus and Grafana.", {
  serviceMonitor: group("A ServiceMonitor for the members.", {
    enabled: withDefault(flag("Whether to create it."), false),
    labels: stringMap("Labels by which Prometheus selects it.", LABEL_LENGTH_MAX),
    intervalSeconds: withDefault(intRange("Scrape interval, in seconds.", [1, 3600]), 30),
  }),
  rules: group("A PrometheusRule with alerts.", {
    enabled: withDefault(flag("Whether to create it."), false),
    labels: stringMap("Labels by which Prometheus selects it.", LABEL_LENGTH_MAX),
    thresholds: strictObject(
      "Overrides alert thresholds. Commands and conditions keep the defaults.",
      Object.fromEntries(
        Object.entries(THRESHOLDS).map(([name, { per, description }]) => [
          name,
          intRange(description, [0, per === 100 ? 100 : 1_000_000]),
        ]),
      ),
    ),
    runbookUrl: matching(
      "URL of a copy of docs/runbooks, for the runbook_url annotation of alerts.",
      NAME_LENGTH_MAX,
      {
        pattern: "^https?://[^ {}]+$",
        expected: "a URL that begins with http:// or https://",
      },
    ),
  }),
  // A default would reach every object, and an older operator refuses unknown fields.
  dashboard: strictObject("A ConfigMap with a dashboard, for Grafana's sidecar.", {
    enabled: withDefault(flag("Whether to create it."), false),
    labels: stringMap("Extra labels; grafana_dashboard defaults to 1.", LABEL_LENGTH_MAX),
    annotations: stringMap("Annotations, such as the Grafana folder.", ANNOTATION_LENGTH_MAX),
  }),
});

/** `spec.networkPolicy` */
export const NETWORK_POLICY_SCHEMA = group(
  "Access to the members' ports. Only members can reach the quorum's ports.",
  {
    enabled: withDefault(flag("Whether to create a NetworkPolicy."), true),
    clients: list(
      "Peers that may connect as clients, besides granted namespaces. Default: this namespace " +
        "and the clients of external Services. After an import, or without " +
        "status.accessDefaults: all.",
      passThrough("A peer as in a NetworkPolicy."),
      64,
    ),
    monitoring: list(
      "Peers that may read metrics. Default: all.",
      passThrough("A peer as in a NetworkPolicy."),
      64,
    ),
    egress: optionalList(
      "Egress rules, such as for S3 or a KDC. If set, even to an empty list, members and " +
        "backup pods may connect only to each other, to DNS, and as these rules allow.",
      passThrough("A rule as in a NetworkPolicy."),
      64,
    ),
  },
);
