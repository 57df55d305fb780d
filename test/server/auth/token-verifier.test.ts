/** Verdicts on tokens: good, wrong, old and damaged ones. */
import { createHmac } from "node:crypto";
import { expect, onTestFinished, test, vi } from "vitest";
import { randomInt, seededRandom, nullLogger } from "../../../src/base/index.ts";
import { IssuerKeys } from "../../../src/server/auth/tokens/issuer-keys.ts";
import { TokenVerifier } from "../../../src/server/auth/tokens/token-verifier.ts";
import { SLOW } from "../../support/scale.ts";
import { EXPECTED, SigningKey, WEB } from "../../support/token-issuer.ts";

const NOW = 1_800_000_000;
const clock = { wallMs: () => NOW * 1000, monotonicMs: () => 0 };
const key = new SigningKey();
const listed = [new SigningKey(), key, new SigningKey("RS256"), new SigningKey("EdDSA")];
const stranger = new SigningKey();
const valid = { kind: "valid", subject: WEB };

async function open() {
  const load = () => Promise.resolve(listed.map(({ jwk }) => jwk));
  const keys = new IssuerKeys({ load, intervalMs: 60_000, logger: nullLogger });
  keys.start();
  onTestFinished(() => keys.stop());
  await keys.refresh();
  const refresh = vi.spyOn(keys, "refresh").mockResolvedValue(true);
  const verifier = new TokenVerifier(EXPECTED, keys, clock);
  return { refresh, verify: (token: string) => verifier.verify(Buffer.from(token, "latin1")) };
}

test("a token of any listed key proves its subject, with or without the key's id", async () => {
  const { verify } = await open();
  for (const one of listed) {
    expect(await verify(`${one.token()}\n`)).toEqual(valid);
    expect(await verify(one.token({ aud: "zk" }, { kid: undefined }))).toEqual(valid);
  }
});

const unsigned = (alg: string) => key.token({}, { alg }).replace(/\.[^.]*$/u, "");
const mac = createHmac("sha256", JSON.stringify(key.jwk)).update(unsigned("HS256"));

test.each([
  ["another audience", key.token({ aud: ["zk2"] }), "the audience 'zk'"],
  ["no audience", key.token({ aud: undefined }, { kid: undefined }), "the audience 'zk'"],
  ["another issuer", key.token({ iss: "other" }), "the issuer 'https://issuer.test'"],
  ["no end", key.token({ exp: undefined }), "'exp'"],
  ["an end in words", key.token({ exp: "never" }), "'exp'"],
  ["no subject", key.token({ sub: undefined }), "'sub'"],
  ["an empty subject", key.token({ sub: "" }), "'sub'"],
  ["a subject of two lines", key.token({ sub: "a\nb" }), "'sub'"],
  ["a lone surrogate", key.token({ sub: "\ud800" }), "'sub'"],
  ["another key under a listed id", stranger.token({}, { kid: key.jwk.kid }), "signature"],
  ["its own key", stranger.token({}, { kid: undefined, jwk: stranger.jwk }), "signature"],
  ["no signature", `${unsigned("none")}.`, "signed with"],
  ["the public key as a secret", `${unsigned("HS256")}.${mac.digest("base64url")}`, "signed with"],
  ["an unknown critical header", key.token({}, { crit: ["x"], x: 1 }), "JSON Web Token"],
  ["too many bytes", key.token({ more: "x".repeat(20_000) }), "at most 16384 bytes"],
  ["no bytes", "", "JSON Web Token"],
])("a token with %s is invalid", async (_, token, reason) => {
  const verdict = await (await open()).verify(token);
  expect(verdict.kind).toBe("invalid");
  expect(JSON.stringify(verdict)).toContain(reason);
});

test.each([
  [{ exp: NOW - 59 }, "valid"],
  [{ exp: NOW - 60 }, "outdated"],
  [{ nbf: NOW + 60 }, "valid"],
  [{ nbf: NOW + 61 }, "undecided"],
])("clocks may differ by a minute: %o is %s", async (claims, kind) => {
  expect(await (await open()).verify(key.token(claims))).toMatchObject({ kind });
});

test("an unknown key leads to a load, unless the token has expired", async () => {
  const { verify, refresh } = await open();
  expect((await verify(stranger.token({ exp: 1 }))).kind).toBe("outdated");
  expect(refresh).not.toHaveBeenCalled();
  expect((await verify(stranger.token())).kind).toBe("outdated");
  refresh.mockResolvedValue(false);
  expect((await verify(stranger.token())).kind).toBe("undecided");
});

test("3000 damaged tokens prove nothing, and no verdict quotes them", SLOW, async () => {
  const { verify } = await open();
  const random = seededRandom(18);
  const below = (end: number) => randomInt(random, 0, end);
  const damage = (bytes: Buffer): Buffer => {
    const at = below(bytes.length);
    const noise = Buffer.from(Array.from({ length: below(3) }, () => below(256)));
    return Buffer.concat([bytes.subarray(0, at), noise, bytes.subarray(at + below(4) ** 3)]);
  };
  const partsOf = (token: string) => token.split(".").map((part) => Buffer.from(part, "base64url"));
  const tokens = listed.map((one) => one.token());
  const reasons = new Set<string>();
  for (let round = 0; round < 3000; round++) {
    const whole = tokens[below(tokens.length)]!;
    const target = below(4);
    const parts = partsOf(whole).map((part, at) => (at === target ? damage(part) : part));
    const joined = parts.map((part) => part.toString("base64url")).join(".");
    const token = target === 3 ? damage(Buffer.from(whole)).toString("latin1") : joined;
    const verdict = await verify(token);
    // Some changes leave the decoded bytes as they were.
    if (verdict.kind === "valid") expect(partsOf(token)).toEqual(partsOf(whole));
    else reasons.add(verdict.reason);
  }
  expect([...reasons].sort()).toEqual([
    "expected a JSON Web Token that is signed with RSA, ECDSA or Ed25519",
    "expected a valid 'sub'",
    "expected the issuer 'https://issuer.test'",
    "expected the signature of the issuer",
    "it has expired",
    "the issuer does not list its key",
  ]);
});
