/** Alerts about one tenant. The label `tenant` routes those of members to its team. */
import { LIMITS } from "../../health/index.ts";
import type { Alert } from "../alert.ts";
import { tenantQuotaUsed } from "../expressions.ts";
import { shell, status, top } from "./steps.ts";

const PAGES = ["security/teams.md", "kubernetes/tenants.md"];
const LABEL = "The `tenant` label names it.";

/** Returns how to change a setting of a tenant, wherever it is defined. */
function inFileOrGrant(inFile: string, inGrant: string): string {
  return (
    `${inFile} in the tenants file of every server, and reload them. On Kubernetes and with ` +
    `\`ensemble up\`, ${inGrant} in its grant in \`spec.tenancy\`.`
  );
}

const quotaNearlyUsed: Alert = {
  name: "EnsembleTenantQuotaNearlyUsed",
  source: "member",
  severity: "warning",
  expression:
    `max by ($group, tenant) (${tenantQuotaUsed("znodes")} > $<quotaPercent> or ` +
    `${tenantQuotaUsed("bytes")} > $<quotaPercent>)`,
  minutes: 10,
  condition: "a tenant has used more than 90 % of its quota",
  summary:
    "Tenant {{ $labels.tenant }} in $ensemble uses {{ $value | humanizePercentage }} of its quota",
  meaning:
    "The tenant in the `tenant` label has used more than 90 % of its znode or byte quota. The " +
    "commands here use `/app` as its path.",
  impact:
    "At the quota, the tenant's writes that add znodes or bytes fail with `QuotaExceeded`. " +
    "Reads, deletions and other tenants are not affected.",
  diagnosis: [
    { text: "Compare the tenant's usage with its limits. Every full tenant is marked.", ...status },
    {
      text: "As the tenant or a superuser, find the znodes with the most children.",
      ...shell("find /app --sort children --limit 10"),
    },
  ],
  mitigation: [
    { text: "The application leaks znodes: ask its team to delete the unneeded ones." },
    {
      text:
        "The growth is expected: " +
        inFileOrGrant("raise `NAME.znodes` or `NAME.bytes`", "raise `quota`") +
        " `setquota` does not change it.",
    },
  ],
  pages: PAGES,
};

const { minutes: WINDOW, share: SHARE, count: COUNT } = LIMITS.throttled;
const growthOf = (metric: string): string =>
  `increase(ensemble_tenant_${metric}_total{$scope}[${WINDOW}m])`;

const throttled: Alert = {
  name: "EnsembleTenantThrottled",
  source: "member",
  severity: "warning",
  expression:
    `max by ($group, tenant) ((${growthOf("delayed_requests")} >= ${COUNT}) / ` +
    `${growthOf("requests")}) > ${SHARE}`,
  minutes: 10,
  condition: "a rate limit delays more than 10 % of a tenant's requests",
  summary: "A rate limit in $ensemble delays the requests of tenant {{ $labels.tenant }}",
  meaning:
    "A rate limit on one member delays more than 10 % of a tenant's requests. The `tenant` " +
    "label names the tenant.",
  impact: "The tenant's requests wait, so its latency rises. Other tenants are not affected.",
  diagnosis: [
    {
      text: "See the tenant's delayed requests. With its login, its clients are named too.",
      ...top,
    },
  ],
  mitigation: [
    { text: "A client polls or retries in a loop: ask its team to stop that, or to use watches." },
    {
      text:
        "The load is expected: " +
        inFileOrGrant("raise `NAME.requestsPerSecond` or `NAME.bytesPerSecond`", "raise `limits`"),
    },
  ],
  pages: PAGES,
};

const notReady: Alert = {
  name: "EnsembleTenantNotReady",
  source: "member",
  severity: "warning",
  expression: "max by ($group, tenant) (ensemble_tenant_ready{$scope}) == 0",
  minutes: 15,
  condition: "a tenant's subtree does not have its ACLs",
  summary: "Tenant {{ $labels.tenant }} in $ensemble does not own its subtree",
  meaning: `A tenant's path belongs to somebody else, or is still being adopted. ${LABEL}`,
  impact:
    "Its znodes keep their former ACLs: others may have access, and the tenant may have none. " +
    "In a path that is taken, its quota is not enforced.",
  diagnosis: [{ text: "See the tenant's state.", ...status }],
  mitigation: [
    {
      text:
        "It is `PathTaken`, and the data is the tenant's: " +
        inFileOrGrant("set `NAME.adopt=true`", "set `adopt: true`") +
        " Clients without its login then lose access, unless its `acl` is `Open`.",
    },
    { text: "It is `PathTaken` by other data: give the tenant another `path`." },
    { text: "It is `Adopting`: wait until the leader has rewritten the ACL of every znode." },
  ],
  pages: PAGES,
};

const grantRefused: Alert = {
  name: "EnsembleGrantRefused",
  source: "operator",
  severity: "warning",
  expression:
    "max without (job, instance, pod) " +
    '(ensemble_operator_condition{$scope,type="TenantsReady",reason="GrantRefused"})',
  minutes: 15,
  condition: "a grant in `spec.tenancy` is faulty",
  summary: "{{ $labels.object }} has a faulty grant",
  meaning: "The operator has refused a new or edited grant in `spec.tenancy`.",
  impact: "That tenant is not created, or stays as it was. All other grants take effect.",
  diagnosis: [
    {
      text: "The condition TenantsReady names the grant, its field and the expected value.",
      kubernetes: ["kubectl describe ensemble $NAME -n $NS"],
    },
  ],
  mitigation: [{ text: "Correct the grant. `ensemble up --check FILE` tests the manifest first." }],
  pages: ["kubernetes/tenants.md"],
};

export const tenantAlerts = [quotaNearlyUsed, throttled, notReady, grantRefused];
