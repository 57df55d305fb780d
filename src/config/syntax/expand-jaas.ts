/**
 * Inserts Java system properties for `${name}` in the values of a JAAS section, as the JDK does.
 * Only the sections in use are expanded, because others may name properties that only Java has.
 */
import { ConfigError } from "../config-error.ts";
import type { JaasModule } from "./jaas-file.ts";

/** The JDK leaves `${{…}}` as it is. */
const REFERENCE = /\$\{(?!\{)((?:(?!\$\{)[^}])*)\}/gu;

/** @throws ConfigError, which quotes no part of a value, because it may be a password. */
export function expandJaas(
  modules: readonly JaasModule[],
  file: string,
  propertyOf: (name: string) => string | undefined,
): JaasModule[] {
  return modules.map((module) => {
    const options = Array.from(module.options, ([key, value]) => {
      const expanded = value.replaceAll(REFERENCE, (_, name: string) => {
        const text = name === "/" ? name : propertyOf(name);
        if (text !== undefined) return text;
        const expected = `-DNAME=VALUE for each \${NAME} in the value of '${key}'`;
        throw new ConfigError({ file, line: module.line, expected });
      });
      return [key, expanded] as const;
    });
    return { ...module, options: new Map(options) };
  });
}
