/** Warnings about a configuration. Programs decide by the code, and people read the message. */
import { hideSecrets } from "../base/index.ts";

export type WarningCode =
  /** The setting gives up safety. `findUnsafeSettings` reports it, too. */
  | "unsafe"
  /** A valid setting of ZooKeeper or Java, for which Ensemble has no use. */
  | "not_needed"
  /** Tells where a launcher's setting comes from, or which other one wins. */
  | "launcher"
  | "no_effect"
  | "unknown_key"
  | "overridden"
  /** The value is not read as it looks. */
  | "odd_value"
  /** A setting that may protect is empty, as from a template with an unset variable. */
  | "empty_value"
  /** ZooKeeper would ignore the line, because it takes the setting from elsewhere. */
  | "zookeeper_differs"
  | "two_voters"
  | "no_purge"
  | "no_clients"
  | "data_folder"
  | "security"
  /** About the machine, the certificates or other servers. */
  | "surroundings";

export interface ConfigWarning {
  /** A `WarningCode`. A server of another version may report other codes. */
  readonly code: string;
  /** The whole line: the place, the key and the remark. */
  readonly message: string;
  /** The key as it is written; null if the warning is not about one key. */
  readonly key: string | null;
  /** What is wrong with the key. */
  readonly remark: string;
  /** The right spelling of an unknown key. */
  readonly suggestion?: string;
  /** Set on a `security` warning if the setting has no effect. */
  readonly ignored?: boolean;
}

/** Returns a warning that is not about one key. */
export function generalWarning(code: WarningCode, message: string): ConfigWarning {
  return { code, message, key: null, remark: message };
}

export function withoutSecrets(warning: ConfigWarning): ConfigWarning {
  return { ...warning, message: hideSecrets(warning.message), remark: hideSecrets(warning.remark) };
}

/** Returns the warnings that are neither harmless nor covered by `findUnsafeSettings`. */
export function seriousWarnings(warnings: readonly ConfigWarning[]): ConfigWarning[] {
  return warnings.filter(({ code }) => !["unsafe", "not_needed", "launcher"].includes(code));
}
