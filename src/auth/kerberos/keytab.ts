/** Keytab files (format 0x0502): the long-term keys of principals, in all versions still in use. */
import { FileReader, readNamedFile } from "./file-reader.ts";
import { KerberosError } from "./kerberos-error.ts";
import type { Key } from "./key.ts";
import { formatPrincipal, isSamePrincipal, parsePrincipal, type Principal } from "./principal.ts";

export interface KeytabEntry {
  readonly principal: Principal;
  readonly version: number;
  readonly key: Key;
}

/** A principal with the keys that it logs in with. */
export interface LoginKeys {
  readonly principal: Principal;
  readonly keys: readonly Key[];
}

const FORMAT = 0x0502;

/** A keytab that may change while it is in use. */
export class Keytab {
  readonly #file: string;
  #last: { readonly bytes: Buffer; readonly entries: readonly KeytabEntry[] } | null = null;

  constructor(file: string) {
    this.#file = file;
  }

  /**
   * Returns the AES keys that the file has now. It is small, so it is read each time: its time of
   * modification can miss a change.
   *
   * @throws KerberosError when the file cannot be read, is corrupt, or has no AES key.
   */
  read(): readonly KeytabEntry[] {
    const bytes = readNamedFile("keytab", this.#file);
    if (this.#last?.bytes.equals(bytes) !== true) {
      this.#last = { bytes, entries: parseKeytab(bytes, this.#file) };
    }
    return this.#last.entries;
  }

  /**
   * Returns the newest keys of a principal, because the KDC accepts no others.
   *
   * @param name - without a realm it matches any realm. Null stands for the first principal.
   * @throws KerberosError when there is no such key.
   */
  keysOf(name: string | null): LoginKeys {
    const entries = this.read();
    const all = entries.map((entry) => entry.principal);
    const principal = all.find(
      (one) => name === null || isSamePrincipal(one, parsePrincipal(name, one.realm)),
    );
    if (principal === undefined) {
      const found = [...new Set(all.map(formatPrincipal))].join(", ");
      const reason = `has no AES key for ${String(name)}, only for ${found}`;
      throw new KerberosError(`the keytab '${this.#file}' ${reason}`);
    }
    const own = entries.filter((entry) => isSamePrincipal(entry.principal, principal));
    const newest = Math.max(...own.map(({ version }) => version));
    const keys = own.filter(({ version }) => version === newest).map(({ key }) => key);
    return { principal, keys };
  }
}

/** Returns the AES keys of a keytab. @throws KerberosError */
export function parseKeytab(bytes: Buffer, file: string): KeytabEntry[] {
  const reader = new FileReader(bytes, `the keytab '${file}'`);
  if (reader.number(2) !== FORMAT) throw reader.invalid("it to begin with the bytes 05 02");
  const entries: KeytabEntry[] = [];
  while (reader.remaining > 0) {
    const size = reader.take(4).readInt32BE();
    // Zero marks the end. A negative size marks the hole that a deleted entry has left.
    if (size === 0) break;
    const section = reader.section(Math.abs(size));
    const entry = size > 0 ? readEntry(section) : null;
    if (entry !== null) entries.push(entry);
  }
  if (entries.length === 0) throw reader.invalid("an AES key (DES and RC4 are not supported)");
  return entries;
}

function readEntry(reader: FileReader): KeytabEntry | null {
  const principal = reader.principal(2);
  // The type of the name, and the time of writing.
  reader.take(8);
  const lowVersion = reader.number(1);
  const key = reader.key(2);
  const fullVersion = reader.remaining >= 4 ? reader.number(4) : 0;
  return key === null ? null : { principal, version: fullVersion || lowVersion, key };
}
