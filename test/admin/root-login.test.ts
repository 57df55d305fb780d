/** The headers with which a tool logs in at an admin port. No connection is made. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { RootLogin, failure, type AdminAddress } from "../../src/admin/index.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";

const plain = { host: "zk1.test", port: 8080 };
const secure = { ...plain, tls: { cert: "own" } };

function setUp(access = {}) {
  const tokenFile = join(temporaryFolder(), "token");
  writeFileSync(tokenFile, "first\n");
  const login = new RootLogin(() => ({
    auth: [
      { scheme: "digest", auth: "amy:two wörds" },
      { scheme: "ensemble", auth: "east" },
    ],
    sasl: { mechanism: "digest-md5", user: "bob", password: "green" },
    tokenFile,
    ...access,
  }));
  const ask = async (admin: AdminAddress, accepted = "nothing") => {
    const sent: string[] = [];
    const answer = await login.try(admin, async (_, header = "") => {
      sent.push(Buffer.from(header, "latin1").toString());
      return header.startsWith(accepted) ? { ok: true, value: 1 } : failure("notAllowed", "no");
    });
    return { sent, message: answer.ok ? null : answer.message };
  };
  return { ask, tokenFile, login };
}

test("each login is tried, and the one that has worked comes first with a new token", async () => {
  const { ask, tokenFile } = setUp();
  const others = ["ip", "x509", "digest amy:two wörds"];
  expect((await ask(secure, "Bearer")).sent).toEqual([...others, "Bearer first"]);
  writeFileSync(tokenFile, "second\n");
  expect((await ask(secure, "Bearer")).sent).toEqual(["Bearer second"]);
  expect((await ask(secure)).sent).toEqual(["Bearer second", ...others, "sasl bob:green"]);
});

test("tokens and passwords of SASL go only by HTTPS or loopback", async () => {
  const { ask } = setUp();
  const { sent, message } = await ask(plain);
  expect(sent).toEqual(["ip", "digest amy:two wörds"]);
  expect(message).toMatch(/^ip: no; digest: no; Bearer: not sent without HTTPS.*; sasl: not sent/u);
  expect((await ask({ ...plain, host: "127.0.0.1" })).sent).toContain("sasl bob:green");
});

test("a token that cannot be sent leaves the other logins", async () => {
  const { ask, tokenFile } = setUp();
  writeFileSync(tokenFile, "two\nlines");
  expect((await ask(secure)).message).toContain("Bearer: not sent: it has a control character");
  expect((await ask(secure, "sasl")).message).toBeNull();
});

test("with TLS for the client port, no secret goes by plain HTTP over a network", async () => {
  const { login } = setUp({ tls: { ca: "own" } });
  const ways = async (admin: AdminAddress, method: "try" | "reveal", hasHttps = true) => {
    const sent: string[] = [];
    const answer = await login[method](admin, async ({ tls }, header = "none") => {
      if (tls !== undefined && !hasHttps) return failure("tlsFailed", "wrong version number");
      sent.push(`${header.split(" ")[0]} by ${tls === undefined ? "http" : "https"}`);
      return method === "try" ? failure("notAllowed", "no") : { ok: true, value: { hidden: 1 } };
    });
    return { sent, answer };
  };
  const secrets = ["digest by https", "Bearer by https", "sasl by https"];
  expect((await ways(plain, "try")).sent).toEqual(["ip by http", ...secrets]);
  expect((await ways(plain, "reveal")).sent).toEqual(["none by http", ...secrets]);
  expect(await ways(plain, "try", false)).toMatchObject({
    sent: ["ip by http"],
    answer: { code: "notAllowed", message: expect.stringContaining("digest: not sent without") },
  });
  expect(await ways(plain, "reveal", false)).toMatchObject({
    sent: ["none by http"],
    answer: { ok: true },
  });
  expect((await ways({ ...plain, host: "127.0.0.1" }, "try")).sent).toContain("digest by http");
});
