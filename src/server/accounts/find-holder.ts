/** Chooses which of a client's identities is charged for its work, and under which rule. */
import type { IdentityLimits, LimitRule, Limits } from "../../config/index.ts";
import type { Id } from "../../wire/index.ts";

/** The holder of an account. */
export interface Holder {
  /** Never shown as it is: it may have the hash of a password. */
  readonly id: Id;
  readonly rule: string;
  readonly limits: Limits;
}

const SUPER: Holder = {
  id: { scheme: "super", id: "" },
  rule: "super",
  limits: { requestsPerSecond: 0, bytesPerSecond: 0, watches: 0, connections: 0 },
};

/** @param ids - at least one; those of a connection include its address. */
export function findHolder(ids: readonly Id[], { defaults, rules }: IdentityLimits): Holder {
  if (ids.some(({ scheme }) => scheme === "super")) return SUPER;
  // A certificate with a URI may have an empty subject.
  const logins = ids.filter(({ scheme, id }) => scheme !== "ip" && id !== "");
  const named = findNamed(logins, rules);
  if (named !== undefined) return named;
  // A client can make up any number of digest ids, and many workloads may share one subject.
  const proven = logins.filter(({ scheme }) => scheme !== "digest");
  const address = ids.find(({ scheme }) => scheme === "ip");
  const id = proven.find(({ scheme }) => scheme !== "x509") ?? proven[0] ?? address ?? ids[0]!;
  return findNamed([id], rules) ?? { id, rule: "default", limits: defaults };
}

function findNamed(ids: readonly Id[], rules: readonly LimitRule[]): Holder | undefined {
  for (const rule of rules) {
    const id = ids.find((one) => matches(rule, one));
    if (id !== undefined) return { id, rule: rule.name, limits: rule.limits };
  }
  return undefined;
}

function matches(rule: LimitRule, { scheme, id }: Id): boolean {
  return scheme === rule.scheme && (rule.isPrefix ? id.startsWith(rule.id) : id === rule.id);
}
