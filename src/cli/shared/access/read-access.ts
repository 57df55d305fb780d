/** Turns the options of `access-options.ts` into those of a client, and checks them beforehand. */
import type { X509Certificate } from "node:crypto";
import { EnsembleError } from "../../../base/index.ts";
import type { Credentials, SaslOptions, TlsOptions, Access } from "../../../client/index.ts";
import { ConfigError, loadClientConfig, type ClientTls } from "../../../config/index.ts";
import { clientKeyIn, storeOf, trustedIn, type StoreSource } from "../../../server/tls/store.ts";
import { loadTls, type Environment } from "../../../system/index.ts";
import { AccessValues } from "./access-options.ts";
import { withSecretTls } from "./secret-tls.ts";

interface ConfiguredAccess {
  readonly tls?: TlsOptions;
  readonly sasl?: SaslOptions;
}

/** The hidden options of the shell, when it stands in for zkCli. */
interface ZkCliFlags {
  readonly zkcli?: boolean;
  readonly zkTlsConfigFile?: string;
}

/**
 * @param flags - the parsed options of the command.
 * @param prefix - as given to `addAccessOptions`.
 * @throws EnsembleError, or FileError for a file that cannot be read.
 */
export function readAccess(flags: object, env: Environment, prefix = ""): Access {
  const values = new AccessValues(flags, env, prefix);
  if (values.wants("sasl") && values.wants("kerberos")) {
    throw eitherOr(values.flag("sasl-user"), values.flag("kerberos"));
  }
  const tokenFile = values.text("token-file");
  const configured = readClientConfiguration(values, flags);
  const given = values.wants("tls") ? { ...configured.tls, ...readTls(values) } : configured.tls;
  const { server } = flags as { readonly server?: unknown };
  const tls = prefix === "" ? withSecretTls(given, server, values) : given;
  return {
    ...configured,
    auth: readIdentities(values),
    ...(tokenFile !== undefined && { tokenFile }),
    ...(tls && { tls }),
    ...(values.wants("sasl") && { sasl: readDigest(values) }),
    ...(values.wants("kerberos") && { sasl: readKerberos(values) }),
  };
}

/** Skips empty lines and comments. Only a variable keeps the spaces at the end of a line. */
function readIdentities(values: AccessValues): Credentials[] {
  const file = values.text("auth-file");
  const source = file === undefined ? values.sourcesOf("auth-file") : `'${file}'`;
  const lines = values.password("auth-file")?.split(/\r\n|\r|\n/u) ?? [];
  return lines.flatMap((line, index) => {
    const text = file === undefined ? line.trimStart() : line.trim();
    if (text === "" || text.startsWith("#")) return [];
    return readIdentity(`Line ${index + 1} of ${source}`, text);
  });
}

/** Reads `scheme:credentials`. The message leaves out the text, which may be a password. */
function readIdentity(place: string, text: string): Credentials {
  const [, scheme, auth] = /^(\w+):(.+)$/su.exec(text) ?? [];
  if (scheme !== undefined && auth !== undefined) return { scheme, auth };
  const expected = "expected scheme:credentials, such as digest:user:password";
  throw new EnsembleError("usage", `${place} is not a valid identity: ${expected}`);
}

function readTls(values: AccessValues): TlsOptions {
  const ca = values.file("tls-ca");
  const servername = values.text("tls-server-name");
  // It is read only once, because it may come from a pipe.
  const password = values.password("tls-password-file") ?? "";
  const trusted = ca && trustedIn({ ...placeOf(values, "tls-ca"), bytes: ca, password });
  return {
    // As in Java, a CA need not be a root.
    ...(trusted && { ca: trusted.join(""), allowPartialTrustChain: true }),
    ...(servername !== undefined && { servername }),
    ...readCertificate(values, password, trusted ?? []),
  };
}

function readCertificate(
  values: AccessValues,
  password: string,
  trusted: readonly X509Certificate[],
): TlsOptions {
  const cert = values.file("tls-cert");
  const key = values.file("tls-key");
  if (cert === undefined) {
    if (key === undefined) return {};
    throw new EnsembleError("usage", `${values.flag("tls-key")} needs ${values.flag("tls-cert")}`);
  }
  const bytes = key === undefined ? cert : Buffer.concat([key, cert]);
  const noKeyHint = `; a key in another file needs ${values.flag("tls-key")}`;
  const source = { ...placeOf(values, "tls-cert"), bytes, password, noKeyHint };
  const options = clientKeyIn(source, trusted);
  try {
    loadTls().createSecureContext(options);
    return options;
  } catch (cause) {
    throw source.fail(`a key that OpenSSL accepts (${String(cause)})`, { cause });
  }
}

function placeOf(
  values: AccessValues,
  name: "tls-ca" | "tls-cert",
): Pick<StoreSource, "passwordName" | "fail"> {
  const given = `${values.flag(name)} is '${values.text(name) ?? ""}'`;
  return {
    passwordName: values.sourcesOf("tls-password-file"),
    fail: (expected, options) =>
      new EnsembleError("usage", `${given}: expected ${expected}`, options),
  };
}

function readDigest(values: AccessValues): SaslOptions {
  const user = values.text("sasl-user");
  const password = values.password("sasl-password-file");
  const flag = values.flag("sasl-user");
  if (user === undefined) {
    throw new EnsembleError("usage", `${values.flag("sasl-password-file")} needs ${flag}`);
  }
  if (password === undefined) {
    throw new EnsembleError(
      "usage",
      `${flag} needs a password in ${values.sourcesOf("sasl-password-file")}`,
    );
  }
  return { mechanism: "digest-md5", user, password };
}

function readKerberos(values: AccessValues): SaslOptions {
  const keytab = values.text("kerberos-keytab");
  const cache = values.text("kerberos-cache");
  if (keytab !== undefined && cache !== undefined) {
    throw eitherOr(values.flag("kerberos-keytab"), values.flag("kerberos-cache"));
  }
  return {
    mechanism: "kerberos",
    keytab,
    ticketCache: keytab === undefined ? (cache ?? values.variable("KRB5CCNAME")) : undefined,
    principal: values.text("kerberos-principal"),
    configFile: values.text("kerberos-config") ?? values.variable("KRB5_CONFIG"),
    kdcs: values.text("kerberos-kdc")?.split(/(?:(?<!\s)\s+)?,\s*/u),
    service: values.text("kerberos-service"),
  };
}

function eitherOr(one: string, other: string): EnsembleError {
  return new EnsembleError("usage", `Expected either ${one} or ${other}, found both`);
}

/**
 * Turns zkCli's properties into a client's options: those of `--client-configuration`, and in place
 * of zkCli also those of its variables. @throws EnsembleError
 */
function readClientConfiguration(values: AccessValues, flags: ZkCliFlags): ConfiguredAccess {
  const file = values.text("client-configuration");
  const { zkcli: isZkCli = false, zkTlsConfigFile: kafkaTlsFile } = flags;
  if (file === undefined && !isZkCli) return {};
  try {
    const { tls, login, warnings } = loadClientConfig({
      file,
      kafkaTlsFile,
      isZkCli,
      variable: (name) => values.variable(name),
      wantsTls: values.wants("tls"),
      hasLogin: values.wants("sasl") || values.wants("kerberos"),
    });
    for (const warning of warnings) values.warn(warning);
    const sasl: SaslOptions | null =
      login?.mechanism === "kerberos"
        ? {
            ...login,
            ticketCache: login.keytab
              ? undefined
              : (login.ticketCache ?? values.variable("KRB5CCNAME")),
            configFile: login.configFile ?? values.variable("KRB5_CONFIG"),
          }
        : login;
    return { ...(tls && { tls: openStores(tls, values) }), ...(sasl && { sasl }) };
  } catch (error) {
    throw error instanceof ConfigError
      ? new EnsembleError("usage", error.message, { cause: error })
      : error;
  }
}

/** An option of the command line replaces the store that has the same purpose. */
function openStores(settings: ClientTls, values: AccessValues): TlsOptions {
  const { keyStore, trustStore, checksHost, ciphers, minVersion, maxVersion } = settings;
  const trusted =
    trustStore && values.text("tls-ca") === undefined ? trustedIn(storeOf(trustStore)) : null;
  const hasKey = keyStore !== null && values.text("tls-cert") === undefined;
  const skipsHost = !checksHost && values.text("tls-server-name") === undefined;
  return {
    minVersion,
    maxVersion,
    ...(ciphers !== null && { ciphers }),
    ...(hasKey && clientKeyIn(storeOf(keyStore), trusted ?? [])),
    ...(trusted && { ca: trusted.join(""), allowPartialTrustChain: true }),
    ...(skipsHost && { checkServerIdentity: () => undefined }),
  };
}
