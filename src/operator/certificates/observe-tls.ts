/** Converts the Secrets for TLS to the planner's input. */
import type { X509Certificate } from "node:crypto";
import type { Ensemble } from "../api/index.ts";
import { ownHosts, type TlsUse } from "../desired/tls.ts";
import type { Lifetime, ObservedCertificates, ObservedStores } from "../plan/tls-observed.ts";
import { TLS_ANNOTATIONS, needsOwnCa, annotationOf } from "./read-secrets.ts";
import type { Mounted, Source, TlsSecrets } from "./read-secrets.ts";
import { formatCertificates, hasIssued, trustPath, type Stores } from "./stores.ts";

export function observeCertificates(
  ensemble: Ensemble,
  secrets: TlsSecrets,
  nowMs: number,
): ObservedCertificates {
  const { objects, authority, sources, mounted, isBlocked, problems } = secrets;
  const generation = Number(annotationOf(objects.authority, TLS_ANNOTATIONS.generation));
  const own = authority === null ? "missing" : { generation, ...lifetimeOf(authority) };
  const compare = (use: TlsUse): ObservedStores[] => {
    const source = sources[use];
    if (source === null || mounted === null) return [];
    return [{ use, ...compareStores(mounted[use], source, ownHosts(ensemble, use)) }];
  };
  return {
    nowMs,
    problems,
    isBlocked,
    authority: needsOwnCa({ ensemble }) ? own : "unused",
    stores: mounted === null ? null : [...compare("quorum"), ...compare("client")],
  };
}

function compareStores(
  mounted: Mounted,
  source: Source,
  hosts: readonly string[],
): Omit<ObservedStores, "use"> {
  const [certificate] = mounted.chain;
  const names = hosts.map((host) => `DNS:${host}`).join(", ");
  const isCurrent = source.isOwn
    ? hasIssued(source.chain[0], certificate) && certificate.subjectAltName === names
    : formatCertificates(source.chain) === formatCertificates(mounted.chain);
  const [before, after] = [mounted, source].map((one) => trustPath(one)?.at(-1));
  return {
    certificate: certificate.fingerprint256,
    ...lifetimeOf(mounted),
    trusted: fingerprintsOf(mounted.trusted),
    changedMs: mounted.changedMs,
    isCurrent,
    source: {
      isOwn: source.isOwn,
      isNew: source.secretName !== mounted.source,
      hasSameIssuer: before !== undefined && after?.raw.equals(before.raw) === true,
      trusted: fingerprintsOf(source.trusted),
    },
  };
}

/** A certificate expires as soon as any certificate in its chain does. */
function lifetimeOf(stores: Stores): Lifetime {
  const ends = (trustPath(stores) ?? stores.chain).map((link) => link.validToDate.getTime());
  return { startsMs: stores.chain[0].validFromDate.getTime(), endsMs: Math.min(...ends) };
}

function fingerprintsOf(certificates: readonly X509Certificate[]): string[] {
  return certificates.map(({ fingerprint256 }) => fingerprint256);
}
