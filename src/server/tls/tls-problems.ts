/** Finds the reasons why handshakes would fail with files that can be read. */
import type { X509Certificate } from "node:crypto";
import { isWildcard } from "../../base/index.ts";
import { describeNames, namesHost } from "./certificate-names.ts";
import { anchorsOf, isMeantFor, type KeyPair } from "./choose-keys.ts";
import { isListOf } from "./revocation-lists.ts";
import type { TlsFiles } from "./tls-files.ts";

export interface TlsProblem {
  readonly kind: "time" | "list-time" | "list-missing" | "issuer" | "host" | "usage";
  readonly message: string;
}

/** Returns the problems that matter on every port. */
export function findTlsProblems({ inUse, trusted, lists }: TlsFiles, nowMs: number): TlsProblem[] {
  const problems: TlsProblem[] = [];
  for (const { own } of inUse) {
    const time = timeProblem(own.validFromDate.getTime(), own.validToDate.getTime(), nowMs);
    if (time !== null) problems.push({ kind: "time", message: `the certificate ${time}` });
  }
  for (const { startsAtMs, endsAtMs } of lists) {
    const problem = timeProblem(startsAtMs, endsAtMs, nowMs);
    if (problem === null) continue;
    problems.push({ kind: "list-time", message: `a revocation list ${problem}` });
  }
  return [...problems, ...findMissingLists(trusted, lists)];
}

/** Once any CRL is configured, all certificates from a CA without one are refused. */
function findMissingLists(cas: TlsFiles["trusted"], lists: TlsFiles["lists"]): TlsProblem[] {
  if (lists.length === 0) return [];
  return cas
    .filter((ca) => !lists.some((list) => isListOf(list, ca)))
    .map((ca) => ({
      kind: "list-missing",
      message: `the CA '${describeNames(ca)}' has no revocation list`,
    }));
}

/**
 * Returns the problems for which other servers with the same settings would refuse this one.
 *
 * @param hosts - the hosts of this server; empty if they are not checked.
 * @param checksAccepted - whether they are also checked when this server dials.
 */
export function findMemberProblems(
  files: TlsFiles,
  hosts: readonly string[],
  checksAccepted = true,
): TlsProblem[] {
  const { inUse, accepting, dialling, trusted, lists } = files;
  const problems = findMissingLists(
    [...new Set(inUse.flatMap(({ chain }) => chain.slice(1)))],
    lists,
  );
  if (inUse.some((pair) => anchorsOf(pair, trusted).length === 0)) {
    problems.push({
      kind: "issuer",
      message: "the trust store lacks the issuer of the certificate",
    });
  }
  const named = hosts.filter((host) => !isWildcard(host));
  for (const { own } of checksAccepted ? inUse : accepting.plan.serving) {
    if (named.length === 0 || named.some((host) => namesHost(own, host))) continue;
    const message = `the certificate is for '${describeNames(own)}', not for ${named.join(" or ")}`;
    problems.push({ kind: "host", message });
  }
  const ends = [
    ["serverAuth", files.own],
    ["clientAuth", dialling?.pair.own ?? files.own],
  ] as const;
  for (const [end, own] of ends) {
    if (isMeantFor(own, end)) continue;
    problems.push({ kind: "usage", message: `no certificate has the key usages for ${end}` });
  }
  return problems;
}

/** Returns the earliest expiry among the certificates in use and their issuers. */
export function chainExpiryMs({ inUse, trusted }: TlsFiles): number {
  const endOf = ({ validToDate }: X509Certificate): number => validToDate.getTime();
  const endOfChain = (pair: KeyPair): number => {
    const anchors = anchorsOf(pair, trusted).map(endOf);
    const anchorEndMs = anchors.length === 0 ? Infinity : Math.max(...anchors);
    return Math.min(anchorEndMs, ...pair.chain.map(endOf));
  };
  return Math.min(...inUse.map(endOfChain));
}

function timeProblem(startsAtMs: number, endsAtMs: number, nowMs: number): string | null {
  if (nowMs < startsAtMs) return `is not valid before ${new Date(startsAtMs).toISOString()}`;
  return nowMs > endsAtMs ? `expired at ${new Date(endsAtMs).toISOString()}` : null;
}
