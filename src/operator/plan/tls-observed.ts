/** The planner's input about TLS. Certificates appear as their SHA-256 fingerprints. */
import type { TlsStage } from "../api/tls-schema.ts";
import type { TlsUse } from "../desired/tls.ts";

/** A certificate's validity period, in wall-clock time. */
export interface Lifetime {
  readonly startsMs: number;
  readonly endsMs: number;
}

/** The certificate that a member shows, and the CAs that it trusts. */
export interface Fingerprints {
  readonly certificate: string;
  readonly trusted: readonly string[];
}

/** A member's report about the TLS that it has in force. */
export interface ReportedTls {
  readonly stage: TlsStage;
  /** The number of its links to other servers that were opened without TLS. */
  readonly plainLinks: number;
  readonly loaded: Readonly<Record<TlsUse, Fingerprints | null>>;
}

/** The stores of one use in the members' Secret, compared with their source. */
export interface ObservedStores extends Fingerprints, Lifetime {
  readonly use: TlsUse;
  /** When a CA was last added, or took over from another. */
  readonly changedMs: number;
  /** True if the source would give the same certificate, or only a younger one of its own. */
  readonly isCurrent: boolean;
  readonly source: {
    /** True if it is the ensemble's own CA. */
    readonly isOwn: boolean;
    /** True if the certificate in the members' Secret came from another Secret. */
    readonly isNew: boolean;
    /** True if everybody who accepts that certificate also accepts one from this source. */
    readonly hasSameIssuer: boolean;
    readonly trusted: readonly string[];
  };
}

/** The Secrets of an ensemble that has TLS, or will get it. */
export interface ObservedCertificates {
  readonly nowMs: number;
  /** A sentence for each Secret that the user must fix. */
  readonly problems: readonly string[];
  /** True if a problem keeps the operator from writing its own Secrets. */
  readonly isBlocked: boolean;
  readonly authority: "unused" | "missing" | (Lifetime & { readonly generation: number });
  /** The stores whose sources are usable; null if the members' Secret is missing or corrupt. */
  readonly stores: readonly ObservedStores[] | null;
}
