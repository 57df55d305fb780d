/** Session passwords must be equal in all releases, or an upgrade would end sessions. */
import { writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { SessionKeys } from "../../src/server/auth/index.ts";
import { sessionPassword } from "../../src/wire/index.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

test("a password is an HMAC, and its key stays until its connection ends", () => {
  const sessionKeyFile = `${temporaryFolder()}/keys`;
  writeFileSync(sessionKeyFile, "a".repeat(64));
  const [keys, connection] = [new SessionKeys({ file: "zoo.cfg", sessionKeyFile }), {}];
  const password = keys.issue(-2n, connection);
  // From OpenSSL, for the text "ensemble session fffffffffffffffe".
  expect(password.toString("hex")).toBe("4e9333c3c3cd22803d291cb22daef5de");
  const accepted = () =>
    [password, sessionPassword(-2n), password.subarray(1), null].map(
      (it) => !!keys.verify(-2n, it),
    );
  expect([...accepted(), !!keys.verify(2n, password)]).toEqual([true, false, false, false, false]);
  const unset = { file: "zoo.cfg", sessionKeyFile: null };
  expect(() => keys.prepareReload(unset)).toThrow("still lists");
  const idle = new SessionKeys({ file: "zoo.cfg", sessionKeyFile });
  expect(() => idle.prepareReload(unset)).toThrow("still lists");
  writeFileSync(sessionKeyFile, "ZooKeeper # for now\r\n");
  expect(() => keys.prepareReload()).toThrow("still lists");
  keys.release(connection);
  keys.prepareReload()();
  expect(accepted()).toEqual([false, true, false, false]);
  keys.issue(1n, connection);
  expect(() => keys.prepareReload(unset)).not.toThrow();
});

test.each([
  ["zookeeper", [7n, 8n], "zookeeper"],
  ["renewing", [7n, 8n], "generated"],
  ["keyed", [7n], "generated"],
] as const)("the generated key in the phase %s", (phase, guessable, issued) => {
  const keys = new SessionKeys({ file: "zoo.cfg", sessionKeyFile: null });
  keys.generated = () => ({ secret: Buffer.alloc(32, 0xaa), phase, exempt: new Set([7n]) });
  // From OpenSSL: AES-256 of the id 8, padded with zeros.
  const keyed = Buffer.from("828d2a4af26705530e586115f836f6a6", "hex");
  expect([keys.verify(8n, keyed), keys.verify(7n, keyed)]).toEqual(["generated", undefined]);
  expect([7n, 8n].filter((id) => keys.verify(id, sessionPassword(id)))).toEqual(guessable);
  const holders = [undefined, "zookeeper", "generated"].map((passwordKind) => ({ passwordKind }));
  for (const holder of holders)
    expect(keys.issue(8n, holder)).toEqual(issued === "generated" ? keyed : sessionPassword(8n));
  expect(holders.map(({ passwordKind }) => passwordKind).sort()).toEqual(
    [issued, issued, "unproven"].sort(),
  );
});

test("a key file overrides the phase of the generated key", () => {
  const sessionKeyFile = `${temporaryFolder()}/keys`;
  writeFileSync(sessionKeyFile, "a".repeat(64));
  const keys = new SessionKeys({ file: "zoo.cfg", sessionKeyFile });
  keys.generated = () => ({ secret: Buffer.alloc(32), phase: "zookeeper", exempt: new Set() });
  expect([keys.issuedKind, keys.verify(7n, sessionPassword(7n), true)]).toEqual([
    "file",
    undefined,
  ]);
});

test.each([
  ["is missing", null],
  ["has no key", "short"],
])("the error for a key file that %s gives the reason once", (_, text) => {
  const sessionKeyFile = `${temporaryFolder()}/keys`;
  if (text !== null) writeFileSync(sessionKeyFile, text);
  expect(() => new SessionKeys({ file: "zoo.cfg", sessionKeyFile })).toThrow(
    /expected a key file\. (?!.*key file).*\/keys/u,
  );
});

test("a key that is listed twice is reported once", () => {
  const sessionKeyFile = `${temporaryFolder()}/keys`;
  writeFileSync(sessionKeyFile, `${"a".repeat(64)}\n${"A".repeat(64)}\n`);
  const keys = new SessionKeys({ file: "zoo.cfg", sessionKeyFile });
  keys.issue(1n, {});
  expect(keys.ids).toMatchObject({ accepted: { length: 1 }, used: { length: 1 } });
});

test.each([null, "old"])("after the key file %s, another one must list the keys in use", (name) => {
  const folder = temporaryFolder();
  const at = (one: string | null) => ({
    file: "zoo.cfg",
    sessionKeyFile: one && `${folder}/${one}`,
  });
  writeFileSync(`${folder}/old`, "zookeeper");
  writeFileSync(`${folder}/new`, "a".repeat(64));
  writeFileSync(`${folder}/both`, `zookeeper\n${"a".repeat(64)}`);
  const keys = new SessionKeys(at(name));
  keys.issue(1n, {});
  expect(() => keys.prepareReload(at("new"))).toThrow(/still lists '(?:zookeeper|generated)'/u);
  for (const fine of ["both", "unmounted"])
    expect(() => keys.prepareReload(at(fine))).not.toThrow();
});
