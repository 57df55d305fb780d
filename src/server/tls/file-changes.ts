/**
 * Polls TLS files for changes. File events would miss them: the kubelet swaps a directory symlink
 * and touches no file. A poll costs one `stat` per file; content is compared only if that changed.
 */
import { hash } from "node:crypto";
import { statSync } from "node:fs";
import type { TlsSettings } from "../../config/index.ts";
import { readUserBytes } from "../../system/files/user-files.ts";
import { CRL_FILE_BYTES_MAX } from "./read-revocation-lists.ts";

/** Two writes that are this close may leave the same times, on the coarsest file systems. */
const SETTLE_MS = 2000;

export class FileChanges {
  readonly #paths: readonly string[];
  #metadata = "";
  #content = "";
  /** The time of the last new `stat`, until the content has been compared once more. */
  #unsettledMs: number | null = null;

  constructor({ keyStore, trustStore, crlFile }: TlsSettings, nowMs: number) {
    const paths = [keyStore, trustStore].flatMap((store) => [store?.location, store?.passwordPath]);
    this.#paths = [...paths, crlFile?.location].filter((path) => typeof path === "string");
    this.poll(nowMs);
  }

  /** Returns whether the content has changed since the last poll. Read the files afterwards. */
  poll(nowMs: number): boolean {
    const metadata = this.#describe((path) => {
      const { dev, ino, size, mtimeMs, ctimeMs } = statSync(path);
      return [dev, ino, size, mtimeMs, ctimeMs].join();
    });
    const isNew = metadata !== this.#metadata;
    if (!isNew && Math.abs(nowMs - (this.#unsettledMs ?? nowMs)) < SETTLE_MS) return false;
    this.#metadata = metadata;
    this.#unsettledMs = isNew ? nowMs : null;
    const before = this.#content;
    this.#content = this.#describe((path) =>
      hash("sha256", readUserBytes(path, CRL_FILE_BYTES_MAX)),
    );
    // A read error may be transient, such as EMFILE.
    if (this.#content.includes("none")) this.#unsettledMs = nowMs;
    return this.#content !== before;
  }

  /** Reports the last change again later, unless a file was already unreadable at that time. */
  retry(nowMs: number): void {
    if (!this.#content.includes("none")) [this.#content, this.#unsettledMs] = ["", nowMs];
  }

  #describe(describeFile: (path: string) => string): string {
    const texts = this.#paths.map((path) => {
      try {
        return describeFile(path);
      } catch {
        // Loading the file reports the error.
        return "none";
      }
    });
    return texts.join(" ");
  }
}
