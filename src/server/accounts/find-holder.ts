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

/** Returns the first rule that matches one of `ids`. There is a rule for each tenant. */
function findNamed(ids: readonly Id[], rules: readonly LimitRule[]): Holder | undefined {
  const { exact, prefixes } = indexOf(rules);
  let first: { at: number; id: Id } | undefined;
  for (const id of ids) {
    const byPrefix = prefixes.find((at) => hasPrefix(id, rules[at]!)) ?? Infinity;
    const at = Math.min(exact.get(`${id.scheme}:${id.id}`) ?? Infinity, byPrefix);
    if (at < (first?.at ?? Infinity)) first = { at, id };
  }
  return first && { id: first.id, rule: rules[first.at]!.name, limits: rules[first.at]!.limits };
}

function hasPrefix({ scheme, id }: Id, rule: LimitRule): boolean {
  return scheme === rule.scheme && id.startsWith(rule.id);
}

/** Places in a list of rules. */
interface RuleIndex {
  readonly exact: Map<string, number>;
  readonly prefixes: number[];
}

const indexes = new WeakMap<readonly LimitRule[], RuleIndex>();

function indexOf(rules: readonly LimitRule[]): RuleIndex {
  const known = indexes.get(rules);
  if (known !== undefined) return known;
  const index: RuleIndex = { exact: new Map(), prefixes: [] };
  for (const [at, { scheme, id, isPrefix }] of rules.entries()) {
    if (isPrefix) index.prefixes.push(at);
    else if (!index.exact.has(`${scheme}:${id}`)) index.exact.set(`${scheme}:${id}`, at);
  }
  indexes.set(rules, index);
  return index;
}
