/** Reads `krb5.conf` and its includes, and reports the lines that are ignored. */
import { existsSync, readdirSync } from "node:fs";
import { delimiter, join } from "node:path";
import { errnoOf } from "../../base/index.ts";
import { readNamedText } from "./file-reader.ts";
import { KerberosError } from "./kerberos-error.ts";
import { KEY_TYPES } from "./key.ts";
import {
  whyIgnored,
  listOf,
  parseDuration,
  parseFlag,
  parseKdc,
  parseKeyTypes,
} from "./krb5-lines.ts";
import type { Line, Role } from "./krb5-lines.ts";

/** The encryption types that are allowed for a purpose, with the line that allows them. */
export interface AllowedTypes {
  readonly types: readonly number[];
  readonly source: string;
}

/** What a service demands of tickets. */
export interface ServiceRules {
  /** The maximum clock skew. */
  readonly skewMs: number;
  readonly sessionKeys: AllowedTypes;
}

/** What a client asks of KDCs. */
export interface RequestRules {
  /** The KDC shortens it to its own limit. */
  readonly lifetimeMs: number;
  readonly login: AllowedTypes;
  readonly ticket: AllowedTypes;
}

const ALL_TYPES: AllowedTypes = { types: KEY_TYPES, source: "the default" };

export const DEFAULT_RULES: ServiceRules & RequestRules = {
  skewMs: 300_000,
  lifetimeMs: 24 * 3600 * 1000,
  sessionKeys: ALL_TYPES,
  login: ALL_TYPES,
  ticket: ALL_TYPES,
};

const DEFAULT_FILE = "/etc/krb5.conf";
const INCLUDE_DEPTH_MAX = 8;
/** Repeated includes multiply the number of files at each level. */
const FILES_MAX = 1000;
const NAMED_LINES_MAX = 20;

export class Krb5Conf {
  /** The files, for messages. */
  readonly name: string;
  /** Lines in the order of the files, by section, groups and key with spaces between them. */
  readonly #lines = new Map<string, Line[]>();
  #fileCount = 0;

  /**
   * @param files - a file, or a list as in `KRB5_CONFIG`. Null stands for `/etc/krb5.conf`, which
   * need not exist.
   * @throws KerberosError
   */
  constructor(files: string | null) {
    this.name = files ?? DEFAULT_FILE;
    const existing = this.name.split(delimiter).filter((file) => existsSync(file));
    if (existing.length === 0 && files !== null) {
      throw new KerberosError(`the Kerberos configuration '${files}' does not exist`);
    }
    for (const file of existing) this.#read(file, 0);
  }

  get defaultRealm(): string | null {
    return this.#first("libdefaults default_realm");
  }

  /** Returns the name of the cache that `kinit` uses for a user by default. */
  ticketCacheOf(uid: number): string {
    const name = this.#first("libdefaults default_ccache_name") ?? "/tmp/krb5cc_%{uid}";
    return name.replaceAll(/%\{(?:e?uid|USERID)\}/gu, String(uid));
  }

  /** Returns the listed KDCs that can be asked over TCP. */
  kdcsOf(realm: string): readonly string[] {
    const lines = this.#lines.get(`realms ${realm} kdc`) ?? [];
    return lines.flatMap(({ value }) => listOf(value)).filter((text) => parseKdc(text) !== null);
  }

  /** Whether the DNS is asked for the KDCs of a realm that lists none. */
  get findsKdcsInDns(): boolean {
    const flagOf = (key: string) => parseFlag(this.#first(`libdefaults ${key}`) ?? "");
    return flagOf("dns_lookup_kdc") ?? flagOf("dns_fallback") ?? true;
  }

  /** @throws KerberosError when no supported encryption type is permitted. */
  serviceRules(): ServiceRules {
    const skewMs = this.#duration("clockskew") ?? DEFAULT_RULES.skewMs;
    return { skewMs, sessionKeys: this.#types("permitted_enctypes") };
  }

  /** @throws KerberosError when no supported encryption type may be asked for. */
  requestRules(): RequestRules {
    return {
      lifetimeMs: this.#duration("ticket_lifetime") || DEFAULT_RULES.lifetimeMs,
      login: this.#types("default_tkt_enctypes"),
      ticket: this.#types("default_tgs_enctypes"),
    };
  }

  /** Returns a text for each line that concerns a role and has no effect. */
  ignoredLines(role: Role): string[] {
    const texts = [...this.#lines.values()].flat().flatMap((line) => {
      const reason = whyIgnored(line, role);
      return reason === null ? [] : `${describe(line)} has no effect: ${reason}`;
    });
    const more = texts.splice(NAMED_LINES_MAX).length;
    return more === 0 ? texts : [...texts, `${more} more lines of '${this.name}' have no effect`];
  }

  /** Returns the realm that `[domain_realm]` gives to a host or its nearest domain, or null. */
  realmOf(host: string): string | null {
    for (let name = host; name !== ""; name = name.replace(/^(?:\.|[^.]+)/u, "")) {
      const realm = this.#first(`domain_realm ${name}`);
      if (realm !== null) return realm;
    }
    return null;
  }

  #line(key: string): Line | undefined {
    return this.#lines.get(key)?.find(({ value }) => value !== "");
  }

  #first(key: string): string | null {
    return this.#line(key)?.value ?? null;
  }

  #duration(key: string): number | null {
    return parseDuration(this.#first(`libdefaults ${key}`) ?? "");
  }

  #types(key: string): AllowedTypes {
    const line = this.#line(`libdefaults ${key}`) ?? this.#line("libdefaults permitted_enctypes");
    if (line === undefined) return ALL_TYPES;
    const types = parseKeyTypes(line.value);
    const source = describe(line);
    if (types.length > 0) return { types, source };
    throw new KerberosError(`${source} lists no AES encryption type; only AES is supported`);
  }

  #read(file: string, depth: number): void {
    if (depth > INCLUDE_DEPTH_MAX) {
      throw new KerberosError(`${file}: expected at most ${INCLUDE_DEPTH_MAX} levels of includes`);
    }
    if (++this.#fileCount > FILES_MAX) {
      throw new KerberosError(`${this.name}: expected at most ${FILES_MAX} included files`);
    }
    const lines = readNamedText("Kerberos configuration", file).split(/\r\n|\r|\n/u);
    let place: string[] = [];
    let lastKey = "";
    for (const [index, line] of lines.map((text) => text.trim()).entries()) {
      const [, directive, target = ""] = /^(include|includedir)\s+([^=\s].*)$/u.exec(line) ?? [];
      const [, section] = /^\[(.+?)\]/u.exec(line) ?? [];
      const [key, value = ""] = splitRelation(line);
      if (directive !== undefined) {
        const files = directive === "include" ? [target] : filesIn(target);
        for (const included of files) this.#read(included, depth + 1);
      } else if (section !== undefined) place = [section];
      else if (place.length === 0 || /^(?:$|[#;])/u.test(line)) continue;
      else if (line.startsWith("}") && place.length > 1) place.pop();
      else if (line.startsWith("{") || value.startsWith("{")) place.push(key ?? lastKey);
      else if (key !== undefined) {
        lastKey = key;
        this.#add({ place: `${file}:${index + 1}`, path: [...place, key], value: plainOf(value) });
      } else throw new KerberosError(`${file}:${index + 1}: expected [section] or name = value`);
    }
  }

  #add(line: Line): void {
    const key = line.path.join(" ");
    const lines = this.#lines.get(key) ?? [];
    this.#lines.set(key, lines);
    lines.push(line);
  }
}

function describe({ place, path: [section = "", ...keys] }: Line): string {
  return `${place}: [${section}] ${keys.join(" ")}`;
}

/** Returns a value without its quotes, or without a comment behind it. */
function plainOf(value: string): string {
  return /^"(.*)"/u.exec(value)?.[1] ?? value.replace(/(?<!\s)\s+[#;].*/u, "");
}

/** Splits `name = value`, or returns nothing. A star behind the name is left out. */
function splitRelation(line: string): [name?: string, value?: string] {
  const [, name, value = ""] = /^([^=]+)=(.*)$/u.exec(line) ?? [];
  return name === undefined ? [] : [name.trimEnd().replace(/(?<!^)\*$/u, ""), value.trimStart()];
}

/** Returns the files of an included directory, without the backups that editors leave. */
function filesIn(folder: string): string[] {
  try {
    const names = readdirSync(folder).filter((name) => /^(?:[\w-]+|[^.].*\.conf)$/u.test(name));
    return names.sort().map((name) => join(folder, name));
  } catch (cause) {
    const reason = `includedir '${folder}' cannot be read (${String(errnoOf(cause))})`;
    throw new KerberosError(reason, { cause });
  }
}
