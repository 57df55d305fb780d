/** The safety rules about certificates, revocation lists and keys whose renewal is overdue. */
import { chainExpiryMs, type Credentials } from "../tls/index.ts";
import type { SafetyFacts, SafetyRule } from "./safety-rule.ts";

const NOTICE_MS_MAX = 14 * 24 * 3_600_000;
/** Short-lived certificates are usually renewed with a third of their time left, or more. */
const NOTICE_SHARE = 1 / 5;

interface Validity {
  readonly startsAtMs: number;
  readonly endsAtMs: number;
}

export const RENEWAL_RULES: readonly SafetyRule[] = [
  {
    code: "certificate_ends_soon",
    find: (facts) => describeExpiry(facts, "The certificate or its issuer", chainValidities),
    advice: "Rotate the certificate files; no restart is needed",
  },
  {
    code: "crl_ends_soon",
    find: (facts) => describeExpiry(facts, "A revocation list", ({ files }) => files.lists),
    advice: "Replace the CRL: TLS handshakes fail once it expires",
  },
  {
    code: "token_keys_stale",
    find: ({ tokenKeysProblem }) => tokenKeysProblem ?? false,
    advice: "Fix the JWT key source; until then, revoked keys are accepted and new ones are not",
  },
];

/** Returns the validity periods of the certificates in use, and of a CA that expires earlier. */
function chainValidities({ files }: Credentials): Validity[] {
  const endMs = chainExpiryMs(files);
  const earlier = files.trusted.filter(({ validToDate }) => validToDate.getTime() === endMs);
  return [...earlier, ...files.inUse.flatMap(({ chain }) => chain)].map(
    ({ validFromDate, validToDate }) => ({
      startsAtMs: validFromDate.getTime(),
      endsAtMs: validToDate.getTime(),
    }),
  );
}

function describeExpiry(
  { tls, nowMs }: SafetyFacts,
  what: string,
  validitiesOf: (credentials: Credentials) => readonly Validity[],
): string | false {
  const isSoon = ({ startsAtMs, endsAtMs }: Validity): boolean =>
    endsAtMs - nowMs < Math.min(NOTICE_MS_MAX, (endsAtMs - startsAtMs) * NOTICE_SHARE);
  const ends = tls.all.flatMap((credentials) => {
    const first = validitiesOf(credentials).find(isSoon);
    return first ? [`${new Date(first.endsAtMs).toISOString()} for ${credentials.use} TLS`] : [];
  });
  return ends.length > 0 && `${what} is valid only until ${ends.join(", ")}`;
}
