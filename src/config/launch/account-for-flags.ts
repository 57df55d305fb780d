/** Reports which Java system properties were applied, overridden or ignored. */
import { ConfigError } from "../config-error.ts";
import type { ConfigSource, UnappliedProperty } from "../config-source.ts";
import { generalWarning, type ConfigWarning } from "../config-warning.ts";
import type { ConfigValues } from "../syntax/config-values.ts";
import { mayProtect } from "../syntax/find-setting.ts";
import { isPlainOrigin } from "../syntax/jvm-flags.ts";
import { meaningOf } from "./property-meaning.ts";

const FIX = "set it in SERVER_JVMFLAGS or with -D";

/**
 * Names the settings that come from less obvious places, and those that do not apply.
 *
 * @throws ConfigError if a setting that protects the server is meant for it, and would be lost.
 */
export function accountForFlags(source: ConfigSource, values: ConfigValues): ConfigWarning[] {
  const texts = values.texts();
  const sources = values.sources();
  const warnings = [...(source.warnings ?? [])];
  const taken = new Map<string, string[]>();
  const found: readonly UnappliedProperty[] = [
    ...(source.properties ?? []).filter(({ origin }) => !isPlainOrigin(origin)),
    ...(source.unapplied ?? []),
  ];
  for (const property of found) {
    const meaning = meaningOf(property);
    if (meaning === null) continue;
    const { name, text } = meaning;
    const { origin = "", why, isMeant = false } = property;
    const winner = sources.get(name);
    if (winner === origin && texts.get(name) === text) {
      const names = taken.get(origin) ?? [];
      if (!names.includes(name)) taken.set(origin, [...names, name]);
    } else if (winner !== undefined) {
      if (texts.get(name) === text) continue;
      warnings.push(values.warning("launcher", property, `has no effect: ${winner} sets it`));
    } else if (why !== undefined) {
      if (isMeant && mayProtect(property.key)) {
        const expected = `a plain assignment, because ${why}; or ${FIX}`;
        throw new ConfigError({ ...values.placeOf(property), expected });
      }
      const remark = `has no effect: ${why}${source.isOwnFile === true ? "" : `; ${FIX}`}`;
      warnings.push(values.warning("no_effect", property, remark));
    }
  }
  for (const [origin, names] of taken) {
    warnings.push(generalWarning("launcher", `${origin}: sets ${names.join(", ")}`));
  }
  return warnings;
}
