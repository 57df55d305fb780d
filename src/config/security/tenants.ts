/**
 * The file of `ensemble.tenants.file`: who owns which subtree, with which logins and limits. Its
 * keys are `closeRoot`, `<tenant>.<field>` and `<tenant>+<login>.<field>`, in the syntax of
 * `zoo.cfg`.
 */
import { LINE_END, nearestName } from "../../base/index.ts";
import type { Id } from "../../wire/index.ts";
import { ConfigError } from "../config-error.ts";
import { findMisreading } from "../syntax/literal-values.ts";
import { parseProperties, type Property } from "../syntax/properties.ts";
import { LIMIT_NAMES, type Limits } from "./identity-limits.ts";
import { normaliseSubject } from "./normalise-subject.ts";
import { TenantPaths } from "./tenant-paths.ts";

/** What proves a tenant, or one of its further logins. */
export interface Proofs {
  /** The user name. */
  readonly name: string;
  readonly password?: string;
  /** Still accepted during a rotation. */
  readonly previousPassword?: string;
  /** Such as `x509:CN=shop`. */
  readonly identities: readonly Id[];
}

/** The first is the default. */
export const LOGIN_ACCESS = ["ReadOnly", "ReadWrite"] as const;

/** Its name is the result of `userOfLogin`. */
export interface FurtherLogin extends Proofs {
  readonly access: (typeof LOGIN_ACCESS)[number];
}

/** Each of its logins proves the identity `sasl:<name>`. */
export interface Tenant extends Proofs, Partial<Limits> {
  readonly path: string;
  /** Absent if it has none. */
  readonly logins?: readonly FurtherLogin[];
  /** `Enforced`: all its znodes have its ACL. `Open`: they have the ACL that is asked for. */
  readonly acl: "Enforced" | "Open";
  /** Whether it may take over a subtree that was not created for it. */
  readonly adopt: boolean;
  /** Like `adopt`, but only for its own subtree that is marked as a copy. */
  readonly adoptCopy?: true;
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
  /** The subtrees to mark as stale or incomplete copies of a tenant's data. Absent without any. */
  readonly copies?: readonly Pick<Tenant, "name" | "path">[];
  /** Whether it stands for `MISSING_TENANTS`. */
  readonly isMissing?: true;
}

/** What a reader gives for a file that is expected to appear. It is no file without tenants. */
export const MISSING_TENANTS = "\0missing";

/**
 * 0.6.0 refuses a whole file for one key that it does not know, but takes a line with this prefix
 * for a comment. Such a line replaces a plain one with the same key.
 */
export const FORMAT_2 = "#format2:";

const PASSWORDS = ["password", "previousPassword"] as const;
const TEXTS = [...PASSWORDS, "revision"] as const;
const NUMBERS = ["znodes", "bytes", ...LIMIT_NAMES] as const;
const FIELDS = ["path", "acl", "adopt", "identity", ...TEXTS, ...NUMBERS];
/** The operator writes these for a move. `copy` has a path, and needs no other field. */
const MOVE_FIELDS = ["copy", "adoptCopy"];
const LOGIN_FIELDS = ["access", "identity", ...PASSWORDS];
const NAME = /^(?!super(?:$|\+))[A-Za-z0-9][\w.-]{0,127}(?:\+[A-Za-z0-9][\w-]{0,62})?$/u;

/** `user:hash`, with the length of MD5, SHA-1, SHA-2 or SHA-3 in Base64. A password is refused. */
const DIGEST_ID = /^[^:]+:(?=(?:.{22}==|.{27}=|.{38}==|.{43}=|.{64}|.{86}==)$)[A-Za-z\d+/]+=*$/u;

/** No tenant has a `+` in its name. */
export function userOfLogin(tenant: string, login: string): string {
  return `${tenant}+${login}`;
}

/** Returns the name of the tenant that a user name belongs to. */
export function tenantOfUser(user: string): string {
  return user.split("+", 1)[0] ?? user;
}

/**
 * The start of a file that the operator or `ensemble up` of 0.6.0 wrote. Its values are meant as
 * they are read, and a subject in it may be one that no certificate has.
 */
const GENERATED = /^closeRoot=\w+\n([a-z\d-]+\.[a-z\d-]+)\.path=\S+\n\1\.acl=\w+\n\1\.adopt=\w+\n/u;

/** Returns the login as a server names it, or what is expected instead. */
export function parseLogin(text: string): Id | { readonly expected: string } {
  const [, scheme, id] = /^(sasl|x509|uri|jwt|digest):(\S.*)$/u.exec(text) ?? [];
  if (scheme === undefined || id === undefined)
    return { expected: "sasl, x509, uri, jwt or digest, a colon and an id, such as x509:CN=shop" };
  if (/^["']/u.test(id)) return { expected: "an id without quotes" };
  if (scheme === "digest" && !DIGEST_ID.test(id))
    return { expected: "digest:USER:HASH as getAcl prints it, with the hash and not the password" };
  const normalised = scheme === "x509" ? normaliseSubject(id) : id;
  return typeof normalised === "string" ? { scheme, id: normalised } : normalised;
}

/** @throws ConfigError, which quotes no value that could be a password. */
export function parseTenancy(text: string, file: string): Tenancy {
  if (text === MISSING_TENANTS) return { closeRoot: false, tenants: [], isMissing: true };
  const refuse = ({ key, line }: Property, expected: string, found?: string): ConfigError =>
    new ConfigError({ file, line, key, expected, ...(found !== undefined && { found }) });
  const { entries, lines } = readEntries(text, file);
  if (entries.length === 0) {
    const expected = "tenants, but the file has no entries; for no tenants, write closeRoot=false";
    throw new ConfigError({ file, expected });
  }
  const isGenerated = GENERATED.test(text);
  const byName = new Map<string, Map<string, Property>>();
  for (const entry of entries) {
    const [, name = "", field = entry.key] = /^(.+)\.([^.]+)$/u.exec(entry.key) ?? [];
    const known = name.includes("+") ? LOGIN_FIELDS : FIELDS;
    const all = known === FIELDS ? [...known, ...MOVE_FIELDS] : known;
    const isKnown = all.includes(field.replace(/^identity\d+$/u, "identity")) && NAME.test(name);
    if (!isKnown && entry.key !== "closeRoot") {
      const nearest = NAME.test(name) ? nearestName(field, known) : null;
      const hint = nearest ? `such as ${name}.${nearest}` : `with a field of: ${known.join(", ")}`;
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
  const copies = takeCopies(byName);
  const reading = { paths: new TenantPaths(), isGenerated, refuse };
  const byTenant = Map.groupBy(byName, ([user]) => tenantOfUser(user));
  const tenants = Array.from(byTenant, ([name, users]) => readTenant(name, users, reading));
  return { closeRoot, tenants, ...(copies.length > 0 && { copies }) };
}

/** Removes the fields `copy`, and the names that have no other. */
function takeCopies(byName: Map<string, Map<string, Property>>): Pick<Tenant, "name" | "path">[] {
  return [...byName].flatMap(([name, fields]) => {
    const path = fields.get("copy")?.value;
    if (path === undefined) return [];
    fields.delete("copy");
    if (fields.size === 0) byName.delete(name);
    return { name, path };
  });
}

function readEntries(text: string, file: string): { entries: Property[]; lines: string[] } {
  const written = text.split(LINE_END);
  const lines = written.map((one) => (one.startsWith(FORMAT_2) ? one.slice(FORMAT_2.length) : one));
  const all = parseProperties(lines.join("\n"), file);
  const isNewer = ({ line }: Property): boolean => written[line - 1] !== lines[line - 1];
  const replaced = new Set(all.filter(isNewer).map(({ key }) => key));
  return { entries: all.filter((entry) => isNewer(entry) || !replaced.has(entry.key)), lines };
}

type Fields = ReadonlyMap<string, Property>;

type Refuse = (entry: Property, expected: string, found?: string) => ConfigError;

interface Reading {
  /** Those of the earlier tenants. */
  readonly paths: TenantPaths;
  readonly isGenerated: boolean;
  readonly refuse: Refuse;
}

const BOOLEANS = ["false", "true"] as const;

/** @param users - the tenant and its further logins, by user name. */
function readTenant(name: string, users: readonly [string, Fields][], reading: Reading): Tenant {
  const { paths, refuse } = reading;
  const [, fields] = users.find(([user]) => user === name) ?? users[0]!;
  const path = fields.get("path");
  if (path === undefined) throw refuse(firstOf(fields), `${name}.path to be set too`);
  const problem = paths.claim({ name, path: path.value });
  if (problem !== null) throw refuse(path, problem, path.value);
  const numbers = NUMBERS.flatMap((field): [string, number][] => {
    const entry = fields.get(field);
    if (entry === undefined) return [];
    if (/^[1-9]\d{0,14}$/u.test(entry.value)) return [[field, Number(entry.value)]];
    throw refuse(entry, "a whole number above 0; leave the key out for no limit", entry.value);
  });
  const identities = readIdentities(fields, reading);
  const logins = users.flatMap(([user, own]) =>
    user === name ? [] : readFurtherLogin(user, own, reading),
  );
  const acl = readChoice(fields.get("acl"), ["Enforced", "Open"] as const, refuse);
  if (acl === "Enforced" && !fields.has("password") && identities.length + logins.length === 0)
    throw refuse(path, `${name}.password or ${name}.identity to be set too`);
  const adopt = readChoice(fields.get("adopt"), BOOLEANS, refuse) === "true";
  const adoptCopy = readChoice(fields.get("adoptCopy"), BOOLEANS, refuse) === "true";
  const optional = {
    ...Object.fromEntries(numbers),
    ...readTexts(fields),
    ...(adoptCopy && { adoptCopy }),
  };
  const tenant = { name, path: path.value, identities, acl, adopt, ...optional };
  return logins.length === 0 ? tenant : { ...tenant, logins };
}

function readFurtherLogin(name: string, fields: Fields, reading: Reading): FurtherLogin {
  const identities = readIdentities(fields, reading);
  if (!fields.has("password") && identities.length === 0)
    throw reading.refuse(firstOf(fields), `${name}.password or ${name}.identity to be set too`);
  const access = readChoice(fields.get("access"), LOGIN_ACCESS, reading.refuse);
  return { name, access, identities, ...readTexts(fields) };
}

function firstOf(fields: Fields): Property {
  return [...fields.values()][0]!;
}

function readTexts(fields: Fields): Pick<Tenant, (typeof TEXTS)[number]> {
  const texts = TEXTS.flatMap((field): [string, string][] => {
    const entry = fields.get(field);
    return entry === undefined ? [] : [[field, entry.value]];
  });
  return Object.fromEntries(texts);
}

function readIdentities(fields: Fields, { isGenerated, refuse }: Reading): Id[] {
  const entries = [...fields].filter(([field]) => field.startsWith("identity"));
  return entries.flatMap(([, entry]) => {
    const login = parseLogin(entry.value);
    if (!("expected" in login)) return [login];
    if (isGenerated) return [];
    throw refuse(entry, login.expected);
  });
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
