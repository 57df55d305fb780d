import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Command } from "commander";
import { expect, test } from "vitest";
import { hideSecrets } from "../../src/base/index.ts";
import { addAccessOptions } from "../../src/cli/shared/access/access-options.ts";
import type { Environment } from "../../src/system/environment.ts";
import { readAccess } from "../../src/cli/shared/access/read-access.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

/** Reads a command line, in which FILE stands for a file with a password. */
function read(line: string, env: Environment = {}, prefix = "") {
  const file = join(temporaryFolder(), "file");
  writeFileSync(file, "from a file \r\n");
  const command = new Command().exitOverride();
  for (const each of ["", "from", "to"]) addAccessOptions(command, each);
  const words = line.split(" ").map((word) => word.replace("FILE", file));
  return readAccess(command.parse(words, { from: "user" }).opts(), env, prefix);
}

test("each prefix has its own options and variables", () => {
  const line = "--from-tls --from-sasl-user a --to-sasl-user b --to-sasl-password-file FILE";
  const env = { ENSEMBLE_FROM_SASL_PASSWORD: "one", ENSEMBLE_TO_SASL_PASSWORD: "two" };
  expect(["", "from", "to"].map((prefix) => read(line, env, prefix))).toEqual([
    { auth: [] },
    { auth: [], tls: {}, sasl: { mechanism: "digest-md5", user: "a", password: "one" } },
    { auth: [], sasl: { mechanism: "digest-md5", user: "b", password: "from a file" } },
  ]);
  expect(() => read(line, { ENSEMBLE_SASL_PASSWORD: "other" }, "from")).toThrow(
    "--from-sasl-user needs a password in --from-sasl-password-file or ENSEMBLE_FROM_SASL_PASSWORD",
  );
});

test.each(["--auth-file", "--sasl-user a --sasl-password-file"])(
  "%s warns of an empty file",
  (line) => {
    const printed: string[] = [];
    const command = new Command().configureOutput({ writeErr: (text) => printed.push(text) });
    const words = [...line.split(" "), "/dev/null"];
    readAccess(addAccessOptions(command).parse(words, { from: "user" }).opts(), {});
    expect(printed).toEqual([expect.stringContaining("-file is '/dev/null', which is empty")]);
  },
);

test.each([
  ["--kerberos", { ticketCache: "cache", configFile: "conf" }],
  ["--kerberos-cache a --kerberos-config b", { ticketCache: "a", configFile: "b" }],
  [
    "--kerberos-keytab k --kerberos-principal p --kerberos-kdc a,b:1 --kerberos-service s",
    { keytab: "k", principal: "p", kdcs: ["a", "b:1"], service: "s", configFile: "conf" },
  ],
])("%s is combined with MIT's variables", (line, login) => {
  const { sasl } = read(line, { KRB5CCNAME: "cache", KRB5_CONFIG: "conf" });
  expect(sasl).toEqual({ mechanism: "kerberos", ...login });
});

test.each([
  ["--sasl-user a --kerberos", "Expected either --sasl-user or --kerberos"],
  ["--kerberos-keytab a --kerberos-cache b", "found both"],
  ["--sasl-password-file FILE", "needs --sasl-user"],
  ["--sasl-user=", "--sasl-user is empty"],
  ["--tls-key FILE", "--tls-key needs --tls-cert"],
  ["--tls-ca FILE", "expected a store in PEM, JKS or PKCS12"],
  ["--tls-ca FILE-not", "no such file"],
  ["--tls-cert FILE", "expected a store in PEM, JKS or PKCS12"],
  ["--auth-file FILE", "is not a valid identity"],
])("%s is refused, without the content of a file", (line, message) => {
  expect(() => read(line)).toThrow(message);
  expect(() => read(line)).not.toThrow("from a file");
});

test("an identity in place of its file is refused without being shown", () => {
  expect(() => read("--to-auth-file digest:u:pw", {}, "to")).toThrow(
    /^--to-auth-file is an identity: expected a file that holds it, or ENSEMBLE_TO_AUTH$/u,
  );
  expect(() => read("--auth-file FILE:none")).toThrow("file:none");
  expect(hideSecrets("unknown option '--auth=digest:u:pw'")).toBe("unknown option '--auth=***'");
});
