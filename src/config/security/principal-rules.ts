/**
 * The rules of `security.auth_to_local`, which give a Kerberos principal its short name (ZooKeeper
 * 3.9 `KerberosName`). A rule is `DEFAULT`, or `RULE:[count:format](filter)s/from/to/g`. The filter
 * and the substitution are optional.
 */

/** A principal has one or two parts here: `name@REALM` or `name/host@REALM`. */
export interface RuleInput {
  readonly parts: readonly string[];
  readonly realm: string;
}

/** One rule. `DEFAULT` gives the first part of any principal of the default realm. */
export type PrincipalRule = "DEFAULT" | Rewrite;

interface Rewrite {
  /** The rule applies to principals with this many parts. */
  readonly count: number;
  /** A text in which `$0` stands for the realm, and `$1` and `$2` for the parts. */
  readonly format: string;
  /** The rule applies if the whole formatted text matches. */
  readonly filter: RegExp | null;
  readonly from: RegExp | null;
  /** The replacement, in JavaScript's notation. */
  readonly to: string;
}

/** Creates the error for an invalid rule, from a text that follows "expected". */
type MakeError = (expected: string) => Error;

const HEAD = String.raw`RULE:\[(?<count>\d+):(?<format>[^\]]*)\]`;
const FILTER = String.raw`\((?<filter>[^)]*)\)`;
const SUBSTITUTION = "s/(?<from>[^/]*)/(?<to>[^/]*)/(?<flags>g?)";
const RULE = new RegExp(`^(?:DEFAULT|${HEAD}(?:${FILTER})?(?:${SUBSTITUTION})?)`, "u");

/** Parses rules, with or without white space between them. */
export function parsePrincipalRules(text: string, makeError: MakeError): readonly PrincipalRule[] {
  const rules: PrincipalRule[] = [];
  let rest = text.trim();
  while (rest !== "") {
    const match = RULE.exec(rest);
    if (match === null) {
      throw makeError(`DEFAULT or RULE:[count:format](filter)s/from/to/ at '${rest}'`);
    }
    rules.push(match[0] === "DEFAULT" ? "DEFAULT" : rewriteOf(match.groups ?? {}, makeError));
    rest = rest.slice(match[0].length).trimStart();
  }
  return rules;
}

/** Returns the name that the first matching rule gives, or null when no rule matches. */
export function applyPrincipalRules(
  rules: readonly PrincipalRule[],
  { parts, realm }: RuleInput,
  defaultRealm: string,
): string | null {
  const values = [realm, ...parts];
  for (const rule of rules) {
    if (rule === "DEFAULT") {
      if (realm === defaultRealm) return parts[0] ?? null;
    } else if (rule.count === parts.length) {
      const text = rule.format.replaceAll(/\$(\d+)/gu, (_, index) => values[Number(index)]!);
      if (rule.filter?.test(text) === false) continue;
      return rule.from === null ? text : text.replace(rule.from, rule.to);
    }
  }
  return null;
}

function rewriteOf(groups: Partial<Record<string, string>>, makeError: MakeError): Rewrite {
  const { format = "", filter, from, to = "", flags = "" } = groups;
  const count = Number(groups["count"]);
  for (const [, index] of format.matchAll(/\$(\d*)/gu)) {
    if (index === "" || Number(index) > count) throw makeError(`$0 to $${count} in '${format}'`);
  }
  const whole = filter === undefined ? null : `^(?:${compile(filter, "", makeError).source})$`;
  return {
    count,
    format,
    filter: whole === null ? null : new RegExp(whole, "u"),
    from: from === undefined ? null : compile(from, flags, makeError),
    to: to.replaceAll(/\\.|\$0|\$\{\w+\}/gu, translateReference),
  };
}

/**
 * Compiles a regular expression of Java. JavaScript's strict syntax refuses what only Java has, so
 * that a rule never gets another meaning silently.
 */
function compile(pattern: string, flags: string, makeError: MakeError): RegExp {
  const literal = (text: string): string =>
    text.replaceAll(/./gsu, (sign) => `\\u{${sign.codePointAt(0)?.toString(16) ?? ""}}`);
  const source = pattern.replaceAll(
    /\\Q(.*?)(?:\\E|$)|\\([^A-Za-z0-9])/gsu,
    (_, quoted?: string, sign?: string) => literal(quoted ?? sign ?? ""),
  );
  const expected = `a regular expression that Java and JavaScript share, not '${pattern}'`;
  // Both languages have these, with different meanings.
  if (/&&|\\[pPv]/u.test(source)) throw makeError(expected);
  try {
    return new RegExp(source, `${flags}u`);
  } catch {
    throw makeError(expected);
  }
}

/** Translates an escape or a reference to a group, from a replacement text of Java. */
function translateReference(text: string): string {
  if (text === "$0") return "$&";
  if (text.startsWith("$")) return `$<${text.slice(2, -1)}>`;
  return text === "\\$" ? "$$" : text.slice(1);
}
