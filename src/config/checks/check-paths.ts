/**
 * Finds mistakes in settings that are paths. ZooKeeper takes such a text literally: it creates a
 * directory named `"` or `~` in its working directory, and starts there with an empty tree.
 */
import { isAbsolute, resolve } from "node:path";
import { SESSION_KEY_FILE_KEY } from "../keys/config-keys-encryption.ts";
import { TENANTS_KEY } from "../keys/config-keys-identities.ts";
import type { TextKey } from "../keys/key-types.ts";
import type { ConfigValues } from "../syntax/config-values.ts";
import type { ConfigWarning } from "../config-warning.ts";

const FOLDERS: readonly TextKey[] = ["dataDir", "dataLogDir"];
const FILES: readonly TextKey[] = [
  "dynamicConfigFile",
  "ensemble.audit.file",
  "ensemble.encryption.keyFile",
  SESSION_KEY_FILE_KEY,
  TENANTS_KEY,
  "java.security.auth.login.config",
  "ssl.keyStore.location",
  "ssl.keyStore.passwordPath",
  "ssl.trustStore.location",
  "ssl.trustStore.passwordPath",
];

/** Patterns that a path is unlikely to contain, and what to write instead. */
const MISTAKES: readonly (readonly [pattern: RegExp, expected: string])[] = [
  [/^["'].*["']$/u, "a path without quotes around it"],
  [/\s[#!](?![0-9])/u, "only a path"],
  [/^~/u, "a full path: '~' is not expanded"],
  [/^\$|\$\{/u, "a full path: variables are not expanded"],
  [/^[A-Za-z]:.*=/u, String.raw`'/' or '\\' in a path: a '\' at its end joins the next line`],
  [/^[A-Za-z]:[^/\\]|[\t\n\r\f]/u, String.raw`'/' or '\\' in a path: one '\' is an escape`],
];

/**
 * Adds a warning for each data directory whose location depends on where the server is started.
 *
 * @throws ConfigError for a path that is an obvious mistake.
 */
export function checkPaths(values: ConfigValues, warnings: ConfigWarning[]): void {
  for (const name of [...FOLDERS, ...FILES]) {
    const text = values.text(name);
    if (text === null) continue;
    for (const [pattern, expected] of MISTAKES) {
      if (pattern.test(text)) throw values.error(name, expected);
    }
    if (!FOLDERS.includes(name) || isAbsolute(text) || /^\.\.?(\/|$)/u.test(text)) continue;
    warnings.push(
      values.warning(
        "data_folder",
        name,
        `is relative to the working directory: using ${resolve(text)}`,
      ),
    );
  }
}
