/** Alerts about certificates and the safety report. */
import { LIMITS } from "../../health/index.ts";
import type { Alert, Step } from "../alert.ts";

/** Calls the admin server of the member. In a pod, it always accepts plain HTTP. */
function askMember(command: string, pod = "$POD"): Omit<Step, "text"> {
  return {
    machine: [`curl -fsS $CURL $ADMIN/commands/${command}`],
    kubernetes: [`kubectl exec -n $NS ${pod} -- curl -fsS 127.0.0.1:8080/commands/${command}`],
  };
}

const whyNotRenewed: Step = {
  text: "Read the conditions TlsInSync and Degraded: they say what the operator is waiting for.",
  kubernetes: ["kubectl describe ensemble $NAME -n $NS"],
};

const certificateExpires: Alert = {
  name: "EnsembleCertificateExpires",
  source: "member",
  severity: "warning",
  expression: "ensemble_tls_cert_left_seconds{$scope} < $<certificateDays> * 86400",
  minutes: 10,
  condition: "a certificate expires within a week",
  summary:
    "The {{ $labels.use }} certificate of member $member of $ensemble expires in " +
    "{{ $value | humanizeDuration }}",
  meaning: "The member's certificate, or one of its issuers, expires within a week.",
  impact:
    "After that, new connections fail. Open ones stay, so the outage may come only with the next " +
    "restart or election.",
  diagnosis: [
    whyNotRenewed,
    { text: "See which certificate expires, and when.", ...askMember("tls") },
  ],
  mitigation: [
    {
      text:
        "You manage the certificate: renew it, and replace the file or the Secret. Servers load " +
        "it " +
        "without a restart.",
    },
    {
      text:
        "The operator issued it: the operator renews nothing while it is down or the Ensemble is " +
        "paused. Start it, or set `spec.paused` to false.",
      kubernetes: ["kubectl get pods -A -l app.kubernetes.io/name=ensemble-operator"],
    },
  ],
  pages: ["security/tls.md", "kubernetes/tls.md"],
};

const crlExpires: Alert = {
  name: "EnsembleCrlExpires",
  source: "member",
  severity: "warning",
  expression: "ensemble_tls_crl_left_seconds{$scope} < $<revocationListHours> * 3600",
  minutes: 10,
  condition: "a revocation list expires within six hours",
  summary:
    "A {{ $labels.use }} revocation list of member $member of $ensemble expires in " +
    "{{ $value | humanizeDuration }}",
  meaning: "A revocation list expires within six hours. Servers do not fetch new lists themselves.",
  impact: "After that, all new TLS handshakes with certificates from its CA fail.",
  diagnosis: [{ text: "See which list expires, and when.", ...askMember("tls") }],
  mitigation: [
    {
      text:
        "Get a new CRL from the CA. Replace the file that `ensemble.ssl.crlFile` or " +
        "`ensemble.ssl.quorum.crlFile` names, on every member. Servers load it within seconds.",
    },
    { text: "Then repair the job that should have replaced it." },
  ],
  pages: ["security/tls.md"],
};

const tlsFilesRefused: Alert = {
  name: "EnsembleTlsFilesRefused",
  source: "member",
  severity: "warning",
  expression: "ensemble_tls_files_refused{$scope} == 1",
  minutes: 10,
  condition: "a member failed to reload its certificates",
  summary: "Member $member of $ensemble failed to reload its {{ $labels.use }} certificates",
  meaning: "The updated TLS files are invalid. The member keeps using the previous ones.",
  impact: "None yet. But the member may fail at its next start: do not restart it now.",
  diagnosis: [{ text: "Read the reason in the field `refusal`.", ...askMember("tls") }],
  mitigation: [
    {
      text:
        "Correct the files, or put the old ones back. Often the key does not match the " +
        "certificate, or an issuer is missing. The member loads good files within seconds.",
    },
  ],
  pages: ["security/tls.md"],
};

const finding = (offset: string): string =>
  `max by ($group, code) (ensemble_safety_finding{$scope,code!~".*_ends_soon"}${offset})`;

const leftOpen: Alert = {
  name: "EnsembleLeftOpen",
  source: "member",
  severity: "warning",
  // Most ensembles have findings that their owners accept, so only new ones count.
  expression: `${finding("")} == 1 and ${finding(` offset ${LIMITS.newFindingDays}d`)} == 0`,
  minutes: 15,
  condition: "the safety report has a finding that it did not have a day ago",
  summary: "$ensemble has a new safety finding: {{ $labels.code }}",
  meaning:
    "The safety report has a finding that it did not have a day ago. The alert ends after a day, " +
    "even if the finding stays.",
  impact: "Unauthorised clients may be able to connect, read or write. See the finding.",
  diagnosis: [
    {
      text: "Read the finding and its advice.",
      ...askMember("safety", "statefulset/$NAME"),
    },
  ],
  mitigation: [
    { text: "A setting has changed: undo the change, or follow the advice." },
    {
      text:
        "A client created znodes with open ACLs: ask its owner to fix the client, and to " +
        "restrict those znodes with `setAcl -R` in the shell.",
    },
    { text: "The change is intended: silence the alert for a day." },
  ],
  pages: ["security/report.md", "security/README.md"],
};

const tenantPasswordExpires: Alert = {
  name: "EnsembleTenantPasswordExpires",
  source: "operator",
  severity: "warning",
  expression:
    "max without (job, instance, pod) " +
    '(ensemble_operator_condition{$scope,type="TenantsReady",reason="PasswordExpiring"})',
  minutes: 1,
  condition: "clients still use a tenant's previous password, which expires soon",
  summary: "Clients of {{ $labels.object }} use a password that expires soon",
  meaning:
    "A tenant's password was rotated. Connections still use the previous one, and less than a " +
    "day or half of the overlap is left.",
  impact: "When the overlap ends, these clients lose access, also on open connections.",
  diagnosis: [
    {
      text: "The condition TenantsReady names the tenants, and when each overlap ends.",
      kubernetes: ["kubectl describe ensemble $NAME -n $NS"],
    },
  ],
  mitigation: [
    { text: "Restart the tenant's clients, so that they read its Secret again." },
    { text: "To gain time, raise `spec.overlapSeconds` of the tenant's claim." },
  ],
  pages: ["kubernetes/tenants.md"],
};

export const securityAlerts = [
  ...[certificateExpires, crlExpires, tlsFilesRefused, leftOpen],
  tenantPasswordExpires,
];
