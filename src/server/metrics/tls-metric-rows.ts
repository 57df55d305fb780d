/** Metrics of certificates, and of TLS between servers. A server without TLS has no values. */
import { counter, gauge, type LabelledRow, type MetricRow } from "./metric-row.ts";
import type { CredentialGauges } from "./tls-gauges.ts";

function byUse(name: string, help: string, read: (one: CredentialGauges) => number): LabelledRow {
  const readAll: LabelledRow["readAll"] = ({ gauges }) =>
    (gauges.tls?.credentials ?? [])
      .map((one) => [one.use, read(one)] as const)
      .filter(([, value]) => Number.isFinite(value));
  return { type: "gauge", name, help, label: "use", readAll };
}

export const tlsRows: readonly MetricRow[] = [
  byUse(
    "ensemble_tls_cert_left_seconds",
    "Time until the server's certificate or one of its issuers expires",
    (one) => one.chainLeftSeconds,
  ),
  byUse(
    "ensemble_tls_crl_left_seconds",
    "Time until the first revocation list expires",
    (one) => one.listsLeftSeconds,
  ),
  byUse(
    "ensemble_tls_files_refused",
    "1 while a certificate reload has failed, and the previous certificates remain in use",
    (one) => Number(one.isRefused),
  ),
  gauge(
    "ensemble_tls_plain_links",
    "Plaintext peer connections",
    (at) => at.gauges.tls?.peers?.plainLinks ?? null,
  ),
  counter(
    "ensemble_tls_peers_refused_total",
    "Peer connections rejected because of their handshake or certificate",
    (at) => at.gauges.tls?.peers?.refused ?? null,
  ),
];
