/**
 * The settings for Kerberos logins: the options of `Krb5LoginModule` in the JAAS file,
 * and the keys about names. The server opens the files that they name when it starts.
 */
import { ConfigError } from "../config-error.ts";
import type { ConfigValues } from "../syntax/config-values.ts";
import type { JaasModule } from "../syntax/jaas-file.ts";
import { parsePrincipalRules } from "./principal-rules.ts";

export type KerberosSettings = ReturnType<typeof readKerberosSettings>;

export const KERBEROS_MODULE = "com.sun.security.auth.module.Krb5LoginModule";

const RULES_KEY = "security.auth_to_local";

/**
 * @param file - the JAAS file that has the module.
 * @param ownHost - the host in this server's `server.N`, which `_HOST` in the principal stands for.
 * @throws ConfigError
 */
export function readKerberosSettings(
  values: ConfigValues,
  { options, line }: JaasModule,
  file: string,
  ownHost?: string,
) {
  const place = { file, line } as const;
  const missing = (expected: string): ConfigError =>
    new ConfigError({ ...place, key: "Krb5LoginModule", expected });
  const keytab = options.get("keyTab") ?? "";
  const principal = options.get("principal") ?? "";
  if (options.get("useKeyTab")?.toLowerCase() !== "true" || keytab === "") {
    throw missing(`useKeyTab=true and keyTab="<file with the server's keys>"`);
  }
  if (principal === "") throw missing('principal="zookeeper/<host>@<REALM>"');
  const rules = values.textOrDefault(RULES_KEY);
  return {
    /** Where the login module is written, for messages. */
    place,
    keytab,
    /** The server's own name; null for `*`, which stands for the names in the keytab. */
    principal: principal === "*" ? null : withHost(principal, ownHost),
    /** The realm of the rule `DEFAULT`; null to take it from the Kerberos configuration. */
    defaultRealm: values.text("java.security.krb5.realm"),
    /** The Kerberos configuration; null for the machine's. */
    configFile: values.text("java.security.krb5.conf"),
    rules: parsePrincipalRules(rules, (expected) => values.error(RULES_KEY, expected)),
    removeHost: values.boolean("kerberos.removeHostFromPrincipal"),
    removeRealm: values.boolean("kerberos.removeRealmFromPrincipal"),
  } as const;
}

function withHost(principal: string, host: string | undefined): string {
  if (host === undefined) return principal;
  return principal.replace(/(?<=\/)_HOST(?=@|$)/u, () => host.toLowerCase());
}
