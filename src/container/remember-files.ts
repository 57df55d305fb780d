/** Lets a server that has dropped root reload, although only root can read its Java flags. */
import { statSync } from "node:fs";
import { errnoOf } from "../base/index.ts";
import { ConfigError, readLaunch, readTextFile } from "../config/index.ts";
import type { ConfigSource, ConfigWarning, Variables } from "../config/index.ts";
import { readFailureReason } from "../system/files/index.ts";

interface Remembered {
  readonly text: string | null;
  readonly version: string | null;
}

const STALE =
  "only root can read it, and it may have changed: the server keeps the flags that it has read. " +
  "Restart the server, or let its user read the file";

/** Reads files. Once the process is another user, a forbidden file has the text that it had. */
export class RememberedFiles {
  readonly #firstUser = process.getuid?.();
  readonly #files = new Map<string, Remembered>();

  /** Like `readLaunch`, with a warning for each text that may be out of date. */
  readLaunch(file: string, env: Variables, isServer: boolean): ConfigSource {
    const stale: ConfigWarning[] = [];
    const source = readLaunch(file, env, [], { isServer, readFile: this.#reader(stale) });
    return { ...source, warnings: [...(source.warnings ?? []), ...stale] };
  }

  #reader(warnings: ConfigWarning[]): typeof readTextFile {
    return (path, kind) => {
      const version = versionOf(path);
      try {
        const text = readTextFile(path, kind);
        this.#files.set(path, { text, version });
        return text;
      } catch (error) {
        const known = this.#files.get(path);
        if (known === undefined || !this.#isLostWithRoot(error)) throw error;
        if (version !== known.version) {
          const message = `${path}: ${STALE}`;
          warnings.push({ code: "no_effect", message, key: path, remark: STALE, ignored: true });
        }
        return known.text;
      }
    };
  }

  #isLostWithRoot(error: unknown): boolean {
    const isForbidden = error instanceof ConfigError && readFailureReason(error.cause) === "EACCES";
    return isForbidden && process.getuid?.() !== this.#firstUser;
  }
}

/** Returns null for a file that is absent or in a closed directory. */
function versionOf(path: string): string | null {
  try {
    const { ino, size, mtimeMs } = statSync(path);
    return `${ino} ${size} ${mtimeMs}`;
  } catch (error) {
    if (errnoOf(error) === undefined) throw error;
    return null;
  }
}
