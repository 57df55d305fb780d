/**
 * The options with which a command gets access to an ensemble: TLS, SASL and identities. A command
 * with two ensembles adds them twice, with prefixes: `--from-tls` and `--to-tls`. No option takes a
 * secret, because every user of a machine can see the arguments of its processes.
 */
import { Option, type Command } from "commander";
import { EnsembleError } from "../../../base/index.ts";
import { pathExists, readUserPassword, readUserPem } from "../../../system/files/index.ts";
import type { Environment } from "../../../system/index.ts";

/** The value and the description of each option. */
const OPTIONS = {
  tls: ["", "use TLS; each of the next five options implies it"],
  "tls-ca": ["<file>", "trust these CAs (PEM, PKCS12 or JKS) instead of the public ones"],
  "tls-cert": ["<file>", "the client's certificate (PEM, PKCS12 or JKS)"],
  "tls-key": ["<file>", "its key (PEM), if that is in another file"],
  "tls-password-file": ["<file>", "password for the key, keystore and truststore"],
  "tls-server-name": ["<name>", "expect this name in the servers' certificates"],
  "sasl-user": ["<name>", "authenticate as this user with DIGEST-MD5"],
  "sasl-password-file": ["<file>", "password of the user"],
  kerberos: ["", "authenticate with Kerberos; each of the next six options implies it"],
  "kerberos-keytab": ["<file>", "use this keytab instead of the ticket cache"],
  "kerberos-principal": ["<name>", "client principal (default: the first in the keytab)"],
  "kerberos-cache": ["<file>", "ticket cache (default: $KRB5CCNAME)"],
  "kerberos-config": ["<file>", "krb5.conf (default: $KRB5_CONFIG)"],
  "kerberos-kdc": ["<servers>", "host:port,host:port (default: from krb5.conf or the DNS)"],
  "kerberos-service": ["<name>", "the servers' principal (default: zookeeper/_HOST)"],
  "token-file": ["<file>", "authenticate with this JSON Web Token, reread at each connection"],
  "auth-file": ["<file>", "identities, one per line: scheme:credentials"],
  "client-configuration": ["<file>", "read TLS and SASL settings from a zkCli properties file"],
} as const;

/** A hidden option of the shell: the caller expects zkCli, with its variables and exit codes. */
export const ZKCLI_OPTION = "--zkcli";

/** The options for a file whose text can be in a variable instead. */
const HAS_VARIABLE = /-password-file$|^auth-file$/u;

/** Key in the parsed options for the callback that writes warnings to standard error. */
const WARN_KEY = "warnOfAccess";
const MAY_WARN: readonly OptionName[] = ["client-configuration", "auth-file", "sasl-password-file"];

type Warn = (line: string) => void;
type OptionName = keyof typeof OPTIONS;
type PasswordOption = Extract<OptionName, `${string}-password-file` | "auth-file">;

/** The options without a prefix whose value is the next word. */
export const ACCESS_OPTIONS_WITH_VALUE: readonly string[] = Object.entries(OPTIONS)
  .filter(([, [value]]) => value !== "")
  .map(([name]) => flagOf("", name));

/** Adds the options to a command. @param prefix - a word such as "from". */
export function addAccessOptions(command: Command, prefix = ""): Command {
  const heading = prefix === "" ? "Access:" : `Access (${prefix}):`;
  for (const [name, [value, description]] of Object.entries(OPTIONS)) {
    const flag = flagOf(prefix, name);
    const fallback = HAS_VARIABLE.test(name) ? ` (default: $${variableOf(flag)})` : "";
    const option = new Option(`${flag} ${value}`.trim(), description + fallback);
    command.addOption(option.helpGroup(heading));
  }
  for (const flag of [...MAY_WARN.map((name) => flagOf(prefix, name)), ZKCLI_OPTION]) {
    command.on(`option:${flag.slice("--".length)}`, () => {
      command.setOptionValue(WARN_KEY, warnOnce(command));
    });
  }
  return command;
}

/** Commands may read their files at each connection, but each warning appears only once. */
function warnOnce(command: Command): Warn {
  const printed = new Set<string>();
  return (line) => {
    if (!printed.has(line)) command.configureOutput().writeErr?.(`${line}\n`);
    printed.add(line);
  };
}

/** The values that the user has given to the options with one prefix. */
export class AccessValues {
  readonly #flags: ReadonlyMap<string, unknown>;
  readonly #env: Environment;
  readonly #prefix: string;

  constructor(flags: object, env: Environment, prefix: string) {
    this.#flags = new Map(Object.entries(flags));
    this.#env = env;
    this.#prefix = prefix;
  }

  /** Returns an option as the user writes it. */
  flag(name: OptionName): string {
    return flagOf(this.#prefix, name);
  }

  /** Whether any option of a group is given. */
  wants(group: "tls" | "sasl" | "kerberos"): boolean {
    const names = Object.keys(OPTIONS).filter((name) => name.startsWith(group));
    return names.some((name) => this.#valueOf(name) !== undefined);
  }

  text(name: OptionName): string | undefined {
    const value = this.#valueOf(name);
    if (value === "")
      throw new EnsembleError("usage", `${this.flag(name)} is empty: expected a value`);
    return typeof value === "string" ? value : undefined;
  }

  /** Prints a warning about one of the files. */
  warn(line: string): void {
    (this.#flags.get(WARN_KEY) as Warn | undefined)?.(line);
  }

  /** Returns a variable of the environment. An empty one counts as absent. */
  variable(name: string): string | undefined {
    return this.#env[name] === "" ? undefined : this.#env[name];
  }

  /** Returns the certificates or the key in the file that an option names. @throws FileError */
  file(name: OptionName): Buffer | undefined {
    const file = this.text(name);
    return file === undefined ? undefined : readUserPem(file);
  }

  /** Returns a password from its file, or else from its variable. @throws FileError, TextError */
  password(name: PasswordOption): string | undefined {
    const file = this.text(name);
    if (file === undefined) return this.variable(variableOf(this.flag(name)));
    // The error of a missing file would show its name, which here is a password.
    if (name === "auth-file" && /^\w{2,}:./u.test(file) && !pathExists(file)) {
      const expected = `expected a file that holds it, or ${variableOf(this.flag(name))}`;
      throw new EnsembleError("usage", `${this.flag(name)} is an identity: ${expected}`);
    }
    const password = readUserPassword(file);
    // With an empty password, the login would fail or give another identity.
    if (password === "" && MAY_WARN.includes(name)) {
      this.warn(`warning: ${this.flag(name)} is '${file}', which is empty`);
    }
    return password;
  }

  /** Names the flag and variable that can supply a password, for messages. */
  sourcesOf(name: PasswordOption): string {
    return `${this.flag(name)} or ${variableOf(this.flag(name))}`;
  }

  #valueOf(name: string): unknown {
    return this.#flags.get(new Option(flagOf(this.#prefix, name)).attributeName());
  }
}

function flagOf(prefix: string, name: string): string {
  return prefix === "" ? `--${name}` : `--${prefix}-${name}`;
}

/** Turns `--to-sasl-password-file` into `ENSEMBLE_TO_SASL_PASSWORD`. */
function variableOf(flag: string): string {
  const name = flag.slice("--".length, -"-file".length);
  return `ENSEMBLE_${name.toUpperCase().replaceAll("-", "_")}`;
}
