/** Each kind of file that users write means the same however it is saved, and has a limit. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { Krb5Conf } from "../src/auth/kerberos/krb5-conf.ts";
import { readPins } from "../src/backup/maintenance/pins.ts";
import { nullLogger } from "../src/base/index.ts";
import { readAccess } from "../src/cli/shared/access/read-access.ts";
import { TokenFile } from "../src/client/transport/transport-token.ts";
import { readTextFile } from "../src/config/index.ts";
import { loadKubeconfig } from "../src/kube/user/kubeconfig.ts";
import { findLocalFile } from "../src/operator/local/local-files.ts";
import { SessionKeys } from "../src/server/auth/index.ts";
import { loadKeys } from "../src/server/auth/tokens/load-keys.ts";
import { readKeyFile } from "../src/storage/encryption/key-file.ts";
import { readUserBytes } from "../src/system/files/index.ts";
import { systemTimers } from "../src/system/index.ts";
import { TestAuthority } from "./support/certificates.ts";
import { lintText } from "./support/lint-text.ts";
import { SLOW } from "./support/scale.ts";
import { temporaryFolder } from "./support/temporary-folder.ts";
import { SigningKey, keySetOf } from "./support/token-issuer.ts";

const marked = (text: string): string => `\uFEFF${text}`;
const SAVED: Record<string, (text: string) => Buffer> = {
  "a byte-order mark": (text) => Buffer.from(marked(text)),
  "UTF-16": (text) => Buffer.from(marked(text), "utf16le"),
  "big-endian UTF-16": (text) => Buffer.from(marked(text), "utf16le").swap16(),
};

function fileWith(content: string | Buffer): string {
  const file = join(temporaryFolder(), "file");
  writeFileSync(file, content);
  return file;
}

function tokenIn(file: string): string {
  const warnings: unknown[] = [];
  const logger = { ...nullLogger, warn: (_: string, fields: unknown) => warnings.push(fields) };
  const timers = { ...systemTimers, start: (_: number, run: () => void) => (run(), () => {}) };
  const token = new TokenFile(file, timers, logger);
  const transport = token.before({ connect: () => ({ send: () => {}, close: () => {} }) });
  transport.connect({} as never, { closed: () => {} } as never);
  if (warnings.length > 0) throw new Error(JSON.stringify(warnings));
  return token.auth.toString();
}

function memberFileIn(file: string): unknown {
  const found = findLocalFile(file);
  if (found.kind === "missing") throw new Error(found.why);
  return found;
}

const authority = new TestAuthority();
const own = authority.issue({ subject: { CN: "me" } });
const claims = Buffer.from('{"exp":99999999999}').toString("base64url");
const kubeconfig = `current-context: grün
clusters: [{ name: a, cluster: { server: "https://a.invalid" } }]
contexts: [{ name: grün, context: { cluster: a } }]
`;
const access = (flags: object) => readAccess(flags, {});
const keysAt = (location: string) => ({ file: "zoo.cfg", line: 1, key: "keys", location });

describe.each<[string, string, (file: string) => unknown]>([
  ["zoo.cfg", "a=grün\n", (file) => readTextFile(file, "properties")],
  ["a password", "grün\n", (file) => access({ saslUser: "bob", saslPasswordFile: file })],
  ["identities", "digest:bob:grün\n", (file) => access({ authFile: file })],
  ["authorities", authority.credentials.cert, (file) => access({ tlsCa: file })],
  ["a certificate", own.cert + own.key, (file) => access({ tlsCert: file })],
  ["a token", `a.${claims}.c\n`, tokenIn],
  ["token keys", keySetOf(new SigningKey()), (at) => loadKeys({ kind: "file", file: keysAt(at) })],
  ["krb5.conf", "[libdefaults]\ndefault_realm = A\n", (file) => new Krb5Conf(file).defaultRealm],
  ["a kubeconfig", kubeconfig, (file) => loadKubeconfig({ kubeconfig: file }, {}).currentContext],
  ["disk keys", `${"ab".repeat(32)}\n`, (file) => readKeyFile(file).writing?.id],
  ["pins", "zookeeper 0x15\n", (file) => readPins(file, 0)],
  ["a member's file", "Server {};\n", memberFileIn],
])("%s", (_, text, read) => {
  test.each(Object.entries(SAVED))("with %s", async (_name, save) => {
    const plain = await read(fileWith(text));
    expect(plain).toBeTruthy();
    expect(await read(fileWith(save(text)))).toEqual(plain);
  });

  test("without an end", async () => {
    await expect(async () => read("/dev/zero")).rejects.toThrow(/longer than the limit of \d+ MiB/);
  });
});

test.each([readKeyFile, (file: string) => new SessionKeys({ file: "", sessionKeyFile: file })])(
  "a key file that cannot be read keeps the cause, which names its owner and mode",
  (read) => {
    let cause: unknown;
    try {
      read(join(fileWith(""), "below"));
    } catch (error) {
      for (cause = error; cause instanceof Error && cause.cause;) cause = cause.cause;
    }
    expect(cause).toMatchObject({ code: "ENOTDIR", path: expect.any(String) });
  },
);

test("a file may be exactly as long as its limit", () => {
  expect(readUserBytes(fileWith("x".repeat(70_000)), 70_000)).toHaveLength(70_000);
  expect(() => readUserBytes(fileWith("x".repeat(70_001)), 70_000)).toThrow("of 70,000 bytes");
});

test.each(["green", "green\n\n", "green \r\n"])("the password in %j", (text) => {
  const { sasl } = access({ saslUser: "bob", saslPasswordFile: fileWith(text) });
  expect(sasl).toMatchObject({ password: "green" });
});

test("a password in Latin-1 is refused, but a comment in krb5.conf is not", () => {
  const file = fileWith(Buffer.from("# grün\n[libdefaults]\ndefault_realm = A\n", "latin1"));
  expect(() => access({ saslUser: "bob", saslPasswordFile: file })).toThrow(":1: expected text");
  expect(new Krb5Conf(file).defaultRealm).toBe("A");
});

test("a value in Latin-1 is refused in krb5.conf too", () => {
  const file = fileWith(Buffer.from("[libdefaults]\ndefault_realm = GRÜN\n", "latin1"));
  expect(() => new Krb5Conf(file).defaultRealm).toThrow(":2: expected text in UTF-8");
});

test("identities may have comments and spaces, and a wrong one is named by its line", () => {
  const text = "# ours\r\n  \r\n digest:bob:a #b \r\n";
  expect(access({ authFile: fileWith(text) }).auth).toEqual([
    { scheme: "digest", auth: "bob:a #b" },
  ]);
  expect(() => access({ authFile: fileWith(`${text}secret`) })).toThrow(/^Line 4 of '.*' is no/);
});

test("the linter reports each other way to read a file", SLOW, async () => {
  const wrong = [
    'import { readFileSync } from "node:fs";',
    'import { readFile as load } from "node:fs/promises";',
    'import fs from "node:fs";',
    'import * as all from "fs";',
    'import { text } from "node:stream/consumers";',
    "readUserBytes(file).toString();",
    "await handle.readFile();",
  ];
  const text = [...wrong, 'import { existsSync } from "node:fs";'].join("\n");
  const found = await lintText(text, "src/cli/up/run.ts");
  const refused = found.filter(({ rule }) => /no-restricted-(imports|syntax)/.test(rule));
  expect(refused.map(({ line }) => wrong[line - 1])).toEqual(wrong);
});
