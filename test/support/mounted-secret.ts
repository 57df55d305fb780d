/** A folder with the files of TLS, which change the way a kubelet updates a mounted Secret. */
import { X509Certificate } from "node:crypto";
import { mkdtempSync, renameSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Credentials, TestAuthority } from "./certificates.ts";
import { temporaryFolder } from "./temporary-folder.ts";

export interface SecretContent {
  readonly own: Credentials;
  readonly trusted: readonly TestAuthority[];
  readonly lists?: string;
}

export class MountedSecret {
  readonly folder = temporaryFolder();
  readonly crlFile = join(this.folder, "crl.pem");
  #content: SecretContent;

  constructor(content: SecretContent) {
    this.#content = content;
    this.update({});
    for (const name of ["tls.pem", "ca.pem", "crl.pem"]) {
      symlinkSync(join("..data", name), join(this.folder, name));
    }
  }

  /** Returns the lines of a configuration that name the stores. */
  lines(prefix = "ssl.quorum"): string {
    const keyStore = `${prefix}.keyStore.location=${join(this.folder, "tls.pem")}`;
    return `${keyStore}\n${prefix}.trustStore.location=${join(this.folder, "ca.pem")}\n`;
  }

  /** Writes a new folder, and points the link `..data` to it in one step. */
  update(change: Partial<SecretContent>): void {
    this.#content = { ...this.#content, ...change };
    const { own, trusted, lists = "" } = this.#content;
    const next = mkdtempSync(join(this.folder, "..version"));
    writeFileSync(join(next, "tls.pem"), own.key + own.cert);
    writeFileSync(join(next, "ca.pem"), trusted.map((one) => one.credentials.cert).join(""));
    writeFileSync(join(next, "crl.pem"), lists);
    symlinkSync(next, join(this.folder, "..next"));
    renameSync(join(this.folder, "..next"), join(this.folder, "..data"));
  }
}

export function fingerprintOf({ cert }: Credentials): string {
  return new X509Certificate(cert).fingerprint256;
}
