/**
 * The file of `ensemble.tenants.file`: who owns which subtree, with which logins and limits. Its
 * keys are `closeRoot` and `<tenant>.<field>`, in the syntax of `zoo.cfg`.
 */
import { LINE_END, nearestName } from "../../base/index.ts";
import type { Id } from "../../wire/index.ts";
import { ConfigError } from "../config-error.ts";
import { findMisreading, formatLiteral } from "../syntax/literal-values.ts";
import { parseProperties, type Property } from "../syntax/properties.ts";
import { LIMIT_NAMES, type Limits } from "./identity-limits.ts";
import { normaliseSubject } from "./normalise-subject.ts";
import { TenantPaths } from "./tenant-paths.ts";

export interface Tenant extends Partial<Limits> {
  /** Its user name. Each of its logins proves the identity `sasl:<name>`. */
  readonly name: string;
  readonly path: string;
  readonly password?: string;
  /** Still accepted during a rotation. */
  readonly previousPassword?: string;
  /** Other logins that prove it, such as `x509:CN=shop`. */
  readonly identities: readonly Id[];
  /** `Enforced`: all its znodes have its ACL. `Open`: they have the ACL that is asked for. */
  readonly acl: "Enforced" | "Open";
  /** Whether it may take over a subtree that was not created for it. */
  readonly adopt: boolean;
  /** The most znodes at and below `path`, and the most bytes of their paths and data. */
  readonly znodes?: number;
  readonly bytes?: number;
  /** Any text. Servers report it, so that its writer sees when they have loaded a change. */
  readonly revision?: string;
}

export interface Tenancy {
  /** Whether only superusers may change `/`, and create or delete its children. */
  readonly closeRoot: boolean;
  readonly tenants: readonly Tenant[];
  /** Whether it stands for `MISSING_TENANTS`. */
  readonly isMissing?: true;
}

/** What a reader gives for a file that is expected to appear. It is no file without tenants. */
export const MISSING_TENANTS = "\0missing";

const TEXTS = ["password", "previousPassword", "revision"] as const;
const NUMBERS = ["znodes", "bytes", ...LIMIT_NAMES] as const;
const FIELDS = ["path", "acl", "adopt", "identity", ...TEXTS, ...NUMBERS];
const NAME = /^(?!super$)[A-Za-z0-9][\w.-]{0,127}$/u;

/**
 * The start of a file that the operator or `ensemble up` of 0.6.0 wrote. Its values are meant as
 * they are read, and a subject in it may be one that no certificate has.
 */
const GENERATED = /^closeRoot=\w+\n([a-z\d-]+\.[a-z\d-]+)\.path=\S+\n\1\.acl=\w+\n\1\.adopt=\w+\n/u;

/** Returns the login as a server names it, or what is expected instead. */
export function parseLogin(text: string): Id | { readonly expected: string } {
  const [, scheme, id] = /^(sasl|x509|uri|jwt):(\S.*)$/u.exec(text) ?? [];
  if (scheme === undefined || id === undefined)
    return { expected: "sasl, x509, uri or jwt, a colon and an id, such as x509:CN=shop" };
  if (/^["']/u.test(id)) return { expected: "an id without quotes" };
  const normalised = scheme === "x509" ? normaliseSubject(id) : id;
  return typeof normalised === "string" ? { scheme, id: normalised } : normalised;
}

/** @throws ConfigError, which quotes no value that could be a password. */
export function parseTenancy(text: string, file: string): Tenancy {
  if (text === MISSING_TENANTS) return { closeRoot: false, tenants: [], isMissing: true };
  const refuse = ({ key, line }: Property, expected: string, found?: string): ConfigError =>
    new ConfigError({ file, line, key, expected, ...(found !== undefined && { found }) });
  const entries = parseProperties(text, file);
  if (entries.length === 0) {
    const expected = "tenants, but the file has no entries; for no tenants, write closeRoot=false";
    throw new ConfigError({ file, expected });
  }
  const lines = text.split(LINE_END);
  const isGenerated = GENERATED.test(text);
  const byName = new Map<string, Map<string, Property>>();
  for (const entry of entries) {
    const [, name = "", field = entry.key] = /^(.+)\.([^.]+)$/u.exec(entry.key) ?? [];
    const isKnown = FIELDS.includes(field.replace(/^identity\d+$/u, "identity")) && NAME.test(name);
    if (!isKnown && entry.key !== "closeRoot") {
      const nearest = NAME.test(name) ? nearestName(field, FIELDS) : null;
      const hint = nearest ? `such as ${name}.${nearest}` : `with a field of: ${FIELDS.join(", ")}`;
      // A line that is broken in two would show a part of a password as its key.
      const expected = `closeRoot or <tenant>.<field>, ${hint}`;
      throw new ConfigError({ file, line: entry.line, expected });
    }
    const fields = byName.get(name) ?? new Map<string, Property>();
    if (fields.has(field)) throw refuse(entry, "each key only once");
    if (entry.value === "") throw refuse(entry, "a value");
    const isAnyText = isGenerated || field === "revision";
    const misreading = isAnyText ? null : findMisreading(lines[entry.line - 1] ?? "");
    if (misreading !== null) throw refuse(entry, misreading);
    byName.set(name, fields.set(field, entry));
  }
  const closeRoot = readChoice(byName.get("")?.get("closeRoot"), BOOLEANS, refuse) === "true";
  byName.delete("");
  const reading = { paths: new TenantPaths(), isGenerated, refuse };
  const tenants = Array.from(byName, ([name, fields]) => readTenant(name, fields, reading));
  return { closeRoot, tenants };
}

type Refuse = (entry: Property, expected: string, found?: string) => ConfigError;

interface Reading {
  /** Those of the earlier tenants. */
  readonly paths: TenantPaths;
  readonly isGenerated: boolean;
  readonly refuse: Refuse;
}

const BOOLEANS = ["false", "true"] as const;

function readTenant(
  name: string,
  fields: ReadonlyMap<string, Property>,
  { paths, isGenerated, refuse }: Reading,
): Tenant {
  const path = fields.get("path");
  if (path === undefined) throw refuse([...fields.values()][0]!, `${name}.path to be set too`);
  const problem = paths.claim({ name, path: path.value });
  if (problem !== null) throw refuse(path, problem, path.value);
  const numbers = NUMBERS.flatMap((field): [string, number][] => {
    const entry = fields.get(field);
    if (entry === undefined) return [];
    if (/^[1-9]\d{0,14}$/u.test(entry.value)) return [[field, Number(entry.value)]];
    throw refuse(entry, "a whole number above 0; leave the key out for no limit", entry.value);
  });
  const texts = TEXTS.flatMap((field): [string, string][] => {
    const entry = fields.get(field);
    return entry === undefined ? [] : [[field, entry.value]];
  });
  const logins = [...fields].filter(([field]) => field.startsWith("identity"));
  const identities = logins.flatMap(([, entry]) => {
    const login = parseLogin(entry.value);
    if (!("expected" in login)) return [login];
    if (isGenerated) return [];
    throw refuse(entry, login.expected);
  });
  const acl = readChoice(fields.get("acl"), ["Enforced", "Open"] as const, refuse);
  if (acl === "Enforced" && !fields.has("password") && identities.length === 0)
    throw refuse(path, `${name}.password or ${name}.identity to be set too`);
  const adopt = readChoice(fields.get("adopt"), BOOLEANS, refuse) === "true";
  const optional = Object.fromEntries<string | number>([...numbers, ...texts]);
  return { name, path: path.value, identities, acl, adopt, ...optional };
}

/** The first choice is the default. */
function readChoice<T extends string>(
  entry: Property | undefined,
  choices: readonly [T, T],
  refuse: Refuse,
): T {
  if (entry === undefined) return choices[0];
  const choice = choices.find((one) => one.toLowerCase() === entry.value.toLowerCase());
  if (choice === undefined) throw refuse(entry, choices.join(" or "), entry.value);
  return choice;
}

/** Returns the text that `parseTenancy` reads as `tenancy`. */
export function formatTenancy({ closeRoot, tenants }: Tenancy): string {
  const lines = tenants.flatMap(({ name, identities, ...fields }) => [
    ...Object.entries(fields).map(([key, value]) => formatLiteral(`${name}.${key}`, `${value}`)),
    ...identities.map(({ scheme, id }, index) =>
      formatLiteral(`${name}.identity${index + 1}`, `${scheme}:${id}`),
    ),
  ]);
  return [`closeRoot=${closeRoot}`, ...lines, ""].join("\n");
}
