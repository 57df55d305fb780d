import { expect, test } from "vitest";
import { readImportLogin } from "../../src/operator/reconcile/observe/import-secret.ts";

function loginWith(password: Buffer) {
  const data = { username: btoa("bob"), password: password.toString("base64") };
  const spec = { bootstrap: { import: { authSecretName: "old" } } };
  const ensemble = { metadata: { namespace: "zk" }, spec };
  return readImportLogin({ get: async () => ({ data }) } as never, ensemble as never);
}

test.each(["utf8", "utf16le"] as const)("a password with the mark of %s", async (encoding) => {
  const login = await loginWith(Buffer.from("\uFEFFgrün", encoding));
  expect(login).toEqual({ kind: "login", credentials: "bob:grün" });
});

test("a password in Latin-1 is a problem, not another password", async () => {
  expect(await loginWith(Buffer.from("grün", "latin1"))).toEqual({
    kind: "problem",
    message: expect.stringContaining("Secret zk/old: password:1: expected text in UTF-8"),
  });
});
