/** Warnings about settings that are valid but probably unintended. */
import { findUnknownWords } from "../four-letter-words.ts";
import type { ConfigValues } from "../syntax/config-values.ts";
import type { ConfigWarning } from "../config-warning.ts";
import { findUnsafeSettings } from "./unsafe-settings.ts";

/**
 * Warns if no client can connect, and if the whitelist has entries that are not four-letter words.
 */
export function warnIfUnreachable(
  values: ConfigValues,
  clientPort: number | null,
  warnings: ConfigWarning[],
): void {
  if (clientPort === null && values.integer("secureClientPort") === null) {
    warnings.push(values.warning("no_clients", "clientPort", "is not set: no client can connect"));
  }
  warnOfUnknownWords(values, warnings);
}

export function warnOfUnknownWords(values: ConfigValues, warnings: ConfigWarning[]): void {
  const key = "4lw.commands.whitelist";
  for (const word of findUnknownWords(values.text(key) ?? "")) {
    const form = "use a lowercase, comma-separated list";
    warnings.push(values.warning("odd_value", key, `'${word}' is not a 4lw command: ${form}`));
  }
}

/** Warns at every start if ACL checks or fsync are disabled. */
export function warnIfUnsafe(values: ConfigValues, warnings: ConfigWarning[]): void {
  for (const { key, alarm, risk } of findUnsafeSettings(values.texts())) {
    if (alarm !== undefined) warnings.push(values.warning("unsafe", key, `${alarm}: ${risk}`));
  }
}
