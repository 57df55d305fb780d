/** Selects the warnings for `status`: misspelt keys, and security settings without effect. */
import type { ConfigWarning } from "../config-warning.ts";
import { mayProtect } from "../syntax/find-setting.ts";

const IGNORED: readonly string[] = ["no_effect", "unknown_key", "empty_value"];

/** Anyone may read the result, so it omits values, and stray lines, which may be passwords. */
export function describeIgnored(warnings: readonly ConfigWarning[]): string[] {
  return warnings.flatMap(({ code, key, remark, suggestion, ignored }) => {
    if (key === null) return [];
    const matters = mayProtect(key);
    if (matters && code === "odd_value")
      return `${key}: its value does not apply as written; see the log`;
    const isIgnored = ignored ?? (matters && IGNORED.includes(code));
    return isIgnored || suggestion !== undefined ? `${key}: ${remark}` : [];
  });
}
