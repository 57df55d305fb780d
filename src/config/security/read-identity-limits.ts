/**
 * Reads the limits per identity. `ensemble.limits.<limit>` is a default. A rule has the keys
 * `ensemble.limits.<rule>.identity` and `ensemble.limits.<rule>.<limit>`.
 */
import { ConfigError } from "../config-error.ts";
import type { ConfigValues } from "../syntax/config-values.ts";
import type { Property } from "../syntax/properties.ts";
import { LIMIT_NAMES } from "./identity-limits.ts";
import type { IdentityLimits, LimitRule, Limits } from "./identity-limits.ts";

const PREFIX = "ensemble.limits.";
const LIMIT_MAX = 0x7fffffff;
/** The names of rules are labels of metrics. */
const RULE_NAME = /^(?!(?:default|super)$)[A-Za-z][\w-]{0,62}$/u;
const OCTET = String.raw`(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)`;
const GROUP = "(?:0|[1-9a-f][0-9a-f]{0,3})";
/** An address in the form in which a server compares it, or its first parts and a star. */
const ADDRESS = new RegExp(
  `^(?:(?:${OCTET}[.]){3}${OCTET}|(?:${OCTET}[.]){0,3}[*]|` +
    `(?:${GROUP}:){7}${GROUP}|(?:${GROUP}:){1,7}[*])$`,
  "u",
);

/** @throws ConfigError for a key or a value that cannot be used. */
export function readIdentityLimits(values: ConfigValues): IdentityLimits {
  const defaults = limitsOf((limit) => values.integer(`${PREFIX}${limit}`));
  const rules: LimitRule[] = [];
  const owners = new Map<string, string>();
  for (const [name, entries] of groupByRule(values)) {
    const identity = entries.get("identity");
    if (identity === undefined) {
      const first = [...entries.values()][0]!;
      throw errorAt(values, first, `${PREFIX}${name}.identity to be set too`);
    }
    const owner = owners.get(identity.value);
    if (owner !== undefined) {
      throw errorAt(values, identity, `an identity not already used by rule '${owner}'`);
    }
    owners.set(identity.value, name);
    const limits = limitsOf((limit) => readLimit(values, entries.get(limit)) ?? defaults[limit]);
    rules.push({ name, ...readIdentity(values, identity), limits });
  }
  return { defaults, rules: rules.sort(byPrecedence) };
}

function limitsOf(read: (limit: keyof Limits) => number): Limits {
  return Object.fromEntries(LIMIT_NAMES.map((limit) => [limit, read(limit)])) as Limits;
}

/** Returns the entries of each rule by the last part of their keys. */
function groupByRule(values: ConfigValues): Map<string, Map<string, Property>> {
  const isLimit = (word: string): boolean => LIMIT_NAMES.some((limit) => limit === word);
  const rules = new Map<string, Map<string, Property>>();
  for (const entry of values.family(`${PREFIX}*`)) {
    const rest = entry.key.slice(entry.key.indexOf(PREFIX) + PREFIX.length);
    if (isLimit(rest)) continue;
    const [, name = "", field = ""] = /^(.*)\.([^.]*)$/u.exec(rest) ?? [];
    if (field !== "identity" && !isLimit(field)) {
      const endings = `${LIMIT_NAMES.join(", ")} or <rule>.identity`;
      throw errorAt(values, entry, `a key that ends in ${endings}`);
    }
    if (!RULE_NAME.test(name)) {
      const form = "a letter and up to 62 letters, digits, - or _";
      throw errorAt(values, entry, `a rule name of ${form}, other than default and super`);
    }
    rules.set(name, (rules.get(name) ?? new Map<string, Property>()).set(field, entry));
  }
  return rules;
}

function readLimit(values: ConfigValues, entry: Property | undefined): number | undefined {
  if (entry === undefined) return undefined;
  const { value } = entry;
  if (/^\d+$/u.test(value) && Number(value) <= LIMIT_MAX) return Number(value);
  throw values.error(entry, `a whole number from 0 (no limit) to ${LIMIT_MAX}`);
}

function readIdentity(values: ConfigValues, entry: Property): Omit<LimitRule, "name" | "limits"> {
  const [, scheme, id = ""] = /^([a-z][a-z\d-]*):(\S.*)$/u.exec(entry.value) ?? [];
  if (scheme === undefined || ["world", "auth", "super"].includes(scheme)) {
    throw errorAt(values, entry, "the scheme and id of a client, such as sasl:alice");
  }
  // Anybody can log in with any user name. Only the hash proves something.
  if (scheme === "digest" && !/^[^:]*:[A-Za-z\d+/]{20,}=*$/u.test(id)) {
    throw errorAt(values, entry, "digest:<user>:<hash>, as in an ACL");
  }
  if (scheme === "ip" && !ADDRESS.test(id)) {
    throw values.error(entry, "an address like ip:10.1.2.3, ip:10.1.* or ip:0:0:0:0:0:0:0:1");
  }
  const isPrefix = id.endsWith("*");
  return { scheme, id: isPrefix ? id.slice(0, -1) : id, isPrefix };
}

/** Creates an error without the value, which may have a password or its hash. */
function errorAt(values: ConfigValues, entry: Property, expected: string): ConfigError {
  return new ConfigError({ ...values.placeOf(entry), expected });
}

function byPrecedence(left: LimitRule, right: LimitRule): number {
  if (left.isPrefix !== right.isPrefix) return left.isPrefix ? 1 : -1;
  if (left.isPrefix && left.id.length !== right.id.length) return right.id.length - left.id.length;
  return left.name < right.name ? -1 : 1;
}
