/**
 * The tenants of a local ensemble. Every grant counts as claimed. Each tenant's password is in a
 * file of its own, which the user may replace, or rename to `.previous` to start a rotation.
 * The files of a removed grant are set aside, so that adding it again gives a new password.
 */
import { renameSync } from "node:fs";
import { join } from "node:path";
import { TENANTS_KEY, formatTenancy, type Tenant } from "../../config/index.ts";
import { FileError, PRIVATE_FILE_MODE, PRIVATE_FOLDER_MODE } from "../../system/files/index.ts";
import { createFolder, pathExists, readTextIfExists } from "../../system/files/index.ts";
import { readUserPassword, writeAtomically } from "../../system/files/index.ts";
import type { EnsembleSpec } from "../api/spec-schema.ts";
import type { Settings } from "../member-settings.ts";
import { randomSecret, tenantOf } from "../tenant-grants.ts";

const PRIVATE = { mode: PRIVATE_FILE_MODE };

type Passwords = Pick<Tenant, "password" | "previousPassword">;

export class LocalTenants {
  readonly #folder: string;
  readonly #file: string;
  readonly #onNote: (text: string) => void;
  readonly #known = new Map<string, Passwords>();
  #notes: readonly string[] = [];

  constructor(ensembleFolder: string, onNote: (text: string) => void) {
    this.#folder = join(ensembleFolder, "tenants");
    this.#file = join(this.#folder, "tenants.properties");
    this.#onNote = onNote;
  }

  configOf({ config, tenancy }: EnsembleSpec): Settings {
    return tenancy === undefined ? config : { ...config, [TENANTS_KEY]: this.#file };
  }

  /** Brings the file that the members follow up to date. @throws FileError */
  write({ tenancy }: EnsembleSpec): void {
    const before = readTextIfExists(this.#file);
    if (tenancy === undefined && before === null) return;
    createFolder(this.#folder, PRIVATE_FOLDER_MODE);
    const notes: string[] = [];
    const tenants = (tenancy?.tenants ?? []).map(tenantOf).map((tenant) => {
      notes.push(`Tenant ${tenant.name} at ${tenant.path}: ${this.#readPasswords(tenant.name)}`);
      return { ...tenant, ...this.#known.get(tenant.name) };
    });
    const text = formatTenancy({ closeRoot: tenancy?.closeRoot === true, tenants });
    if (before !== text) {
      // The file is the record of the earlier grants, so it changes last.
      const granted = new Set(tenants.map(({ name }) => name));
      for (const [, name = ""] of (before ?? "").matchAll(/^([\w.-]+)\.path=/gmu))
        if (!granted.has(name)) this.#revoke(name);
      writeAtomically(this.#file, text, PRIVATE);
    }
    for (const note of notes) if (!this.#notes.includes(note)) this.#onNote(note);
    this.#notes = notes;
  }

  /** Keeps the passwords, because ACLs may name their digests. @throws FileError */
  #revoke(name: string): void {
    this.#known.delete(name);
    const files = ["password", "previous"].map((end) => join(this.#folder, `${name}.${end}`));
    for (const file of files.filter((one) => pathExists(one))) {
      try {
        renameSync(file, `${file}.revoked`);
      } catch (error) {
        throw FileError.from(error, "rename", file);
      }
      this.#onNote(`Tenant ${name} is removed. Its revoked password is in ${file}.revoked`);
    }
  }

  /** Returns a note for the user. An unusable file must not affect the other tenants. */
  #readPasswords(name: string): string {
    const base = join(this.#folder, name);
    const file = `${base}.password`;
    const previous = `${base}.previous`;
    try {
      if (!pathExists(file)) {
        writeAtomically(file, `${randomSecret()}\n`, PRIVATE);
        const kept = `The former one works only while it is in ${previous}`;
        if (this.#known.has(name)) this.#onNote(`Tenant ${name} has a new password. ${kept}`);
      }
      const password = readPassword(file);
      this.#known.set(name, { ...this.#known.get(name), password });
      const old = pathExists(previous) && { previousPassword: readPassword(previous) };
      this.#known.set(name, { password, ...old });
      return `password in ${file}${old ? `; also accepted until you delete it: ${previous}` : ""}`;
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      // The members refuse the whole file if a tenant has no login.
      if (!this.#known.has(name)) this.#known.set(name, { password: randomSecret() });
      return `${error.message}. Correct or delete the file`;
    }
  }
}

function readPassword(file: string): string {
  const password = readUserPassword(file);
  if (/^\S[^\r\n]{0,1023}$/u.test(password)) return password;
  throw new FileError(`${file}: expected one line of 1 to 1,024 characters, not indented`);
}
