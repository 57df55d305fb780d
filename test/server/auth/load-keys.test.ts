/** The settings for tokens, and the loading of keys from files and from an issuer on loopback. */
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import type { RequestListener } from "node:http";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { checkSettings, parseKeySet, parseServerConfig } from "../../../src/config/index.ts";
import { checkTokenKeys } from "../../../src/server/auth/index.ts";
import { TestAuthority } from "../../support/certificates.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { SigningKey, TOKEN_LINES, keySetOf } from "../../support/token-issuer.ts";

const key = new SigningKey();
const authority = new TestAuthority();
const own = authority.issue({ subject: { CN: "issuer" }, addresses: ["127.0.0.1"] });

function authOf(lines: string) {
  return parseServerConfig(`dataDir=/d\nclientPort=1\n${lines}`, "zoo.cfg", () => null).auth;
}

async function startIssuer(answer: RequestListener) {
  const server = createServer(own, answer).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const folder = temporaryFolder();
  writeFileSync(`${folder}/ca`, authority.credentials.cert);
  writeFileSync(`${folder}/bearer`, "one\n");
  const lines = `${TOKEN_LINES}ensemble.jwt.bearerTokenFile=${folder}/bearer
ensemble.jwt.keysUrl=https://127.0.0.1:${(server.address() as AddressInfo).port}/keys\n`;
  return { folder, lines, auth: authOf(`${lines}ensemble.jwt.caFile=${folder}/ca`) };
}

test("only a trusted issuer gets the bearer token, as its file has it now", async () => {
  const seen: unknown[] = [];
  const { folder, lines, auth } = await startIssuer((request, response) => {
    seen.push(request.headers.authorization);
    response.end(keySetOf(key));
  });
  expect(await checkTokenKeys(auth)).toEqual([]);
  writeFileSync(`${folder}/bearer`, "two");
  expect(await checkTokenKeys(auth)).toEqual([]);
  expect(await checkTokenKeys(authOf(lines))).toEqual([expect.stringContaining("certificate")]);
  expect(seen).toEqual(["Bearer one", "Bearer two"]);
  writeFileSync(`${folder}/ca`, "none");
  await expect(checkTokenKeys(auth)).rejects.toThrow("caFile: expected a file with PEM");
});

test.each<[string, RequestListener]>([
  ["expected status 200, found 403", (_, out) => out.writeHead(403).end()],
  ["expected status 200, found 302", (_, out) => out.writeHead(302, { location: "/b" }).end()],
  ["expected a JSON Web Key Set", (_, out) => out.end("<html>")],
  ["longer than the limit of 1 MiB", (_, out) => out.end(Buffer.alloc(2 ** 21))],
  ["Cannot get keys from https://127.0.0.1", (_, out) => out.write("{", () => out.destroy())],
])("a bad answer is a warning: %s", async (warning, answer) => {
  const { auth } = await startIssuer(answer);
  expect(await checkTokenKeys(auth)).toEqual([expect.stringContaining(warning)]);
});

test("a silent issuer is given up after ten seconds", async () => {
  const { auth } = await startIssuer(() => void vi.advanceTimersByTime(10_000));
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  expect(await checkTokenKeys(auth)).toEqual([expect.stringContaining("timed out after 10000")]);
});

test("a missing file of keys is an error with its line", async () => {
  const auth = authOf(`${TOKEN_LINES}ensemble.jwt.keysFile=${temporaryFolder()}/none`);
  await expect(checkTokenKeys(auth)).rejects.toThrow(/^zoo.cfg:5: ensemble.jwt.keysFile.*ENOENT/u);
});

test("only strong public keys for signatures count", () => {
  const unusable = [
    generateKeyPairSync("rsa", { modulusLength: 1024 }).publicKey.export({ format: "jwk" }),
    generateKeyPairSync("ed25519").privateKey.export({ format: "jwk" }),
    { kty: "oct", k: "AAAA" },
    { ...key.jwk, use: "x509-svid" },
    null,
  ];
  expect(parseKeySet(JSON.stringify({ keys: unusable }))).toBeNull();
  const keys = [...unusable, { ...key.jwk, use: "jwt-svid" }];
  expect(parseKeySet(JSON.stringify({ keys }))).toEqual([{ ...key.jwk, use: "sig" }]);
});

test.each([
  ["ensemble.jwt.keysFile=/k", /issuer: expected the issuer/u],
  ["ensemble.jwt.issuer=i\nensemble.jwt.audience=", /audience: expected the name/u],
  [TOKEN_LINES, /keysFile: expected a file with the issuer's keys, or else/u],
  [`${TOKEN_LINES}ensemble.jwt.keysUrl=http://127.0.0.1`, /expected an https:\/\/ URL/u],
  [`${TOKEN_LINES}ensemble.jwt.keysUrl=https://a:b@127.0.0.1`, /without credentials$/u],
  [`${TOKEN_LINES}ensemble.jwt.keys=secret`, /Ed25519 key$/u],
  [`${TOKEN_LINES}ensemble.jwt.keys=a\nensemble.jwt.keysFile=b`, /either this key or/u],
  [`${TOKEN_LINES}ensemble.jwt.keysFile=a\nensemble.jwt.caFile=b`, /keysUrl: expected a URL/u],
  ["enforce.auth.enabled=true\nenforce.auth.schemes=jwt", /see ensemble.jwt.issuer/u],
])("wrong settings are refused: %j", (lines, message) => {
  expect(() => authOf(lines)).toThrow(message);
});

test.each([
  { "ensemble.jwt.keys": JSON.stringify({ keys: [key.jwk] }, null, 2) },
  { "ensemble.jwt.keysUrl": "https://127.0.0.1/keys", "ensemble.jwt.caFile": "/only/in/pods" },
])("spec.config takes the settings, and opens no file: %#", (source) => {
  const tokens = { "ensemble.jwt.issuer": "i", "ensemble.jwt.audience": "a", ...source };
  expect(checkSettings({ ...tokens, "ensemble.ssl.uriIdentities": "true" })).toEqual([]);
});
