/** A server takes the operator's digests at a reload, and disconnects those of a removed one. */
import { readFileSync, writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { connect, digestAcl } from "../../src/index.ts";
import { operatorDigest } from "../../src/operator/index.ts";
import { askAdmin } from "../support/clients/admin-client.ts";
import { startLocal } from "./support/local-server.ts";

const KEYS = ["ensemble.operatorDigest", "ensemble.secondOperatorDigest"];
const linesOf = (...passwords: string[]): string =>
  passwords.map((password, index) => `${KEYS[index]}=${operatorDigest(password)}\n`).join("");

async function start(...passwords: string[]) {
  const local = await startLocal(`forceSync=no\n${linesOf(...passwords)}`);
  await local.root.create("/closed", "", { acl: [digestAcl("ada", "blue")] });
  return {
    reload: (lines: string) => {
      const others = readFileSync(local.file, "utf8").replaceAll(/^.*operatorDigest.*$/gimu, "");
      writeFileSync(local.file, `${others}\n${lines}`);
      return local.server.reload();
    },
    open: async (password: string) => {
      const auth = [{ scheme: "digest", auth: `operator:${password}` }];
      const client = await connect(`127.0.0.1:${local.port}`, { auth });
      onTestFinished(() => client.close().catch(() => undefined));
      const states: string[] = [];
      client.onState((state) => states.push(state));
      const read = () =>
        client.getData("/closed").then(
          () => "ok",
          (error: unknown) => String(error),
        );
      return { states, read };
    },
    administers: async (password: string) => {
      const options = { headers: { authorization: `digest operator:${password}` } };
      return (await askAdmin(local.adminPort, "/commands/srst", options)).statusCode === 200;
    },
  };
}

test("both passwords work during a rotation, and the removed one loses its connections", async () => {
  const { reload, open, administers } = await start("old");
  const [old, stranger] = [await open("old"), await open("wrong")];
  expect(await administers("new")).toBe(false);
  expect(reload(linesOf("old", "new"))).toEqual({ applied: [KEYS[1]], awaitingRestart: [] });
  const next = await open("new");
  expect(reload(linesOf("new", "old"))).toEqual({ applied: KEYS, awaitingRestart: [] });
  expect([await old.read(), await next.read(), old.states]).toEqual(["ok", "ok", []]);
  expect([await administers("old"), await administers("new")]).toEqual([true, true]);

  reload(linesOf("new"));
  await expect.poll(old.read).toMatch(/auth|permission/iu);
  expect([await administers("old"), await next.read()]).toEqual([false, "ok"]);
  expect([next.states, stranger.states]).toEqual([[], []]);
});

test("only a start adds or removes the operator", async () => {
  const managed = await start("old");
  expect(managed.reload("")).toEqual({ applied: [], awaitingRestart: [KEYS[0]] });
  expect(await managed.administers("old")).toBe(true);
  const plain = await start();
  expect(plain.reload(linesOf("new", "old"))).toEqual({ applied: [], awaitingRestart: KEYS });
});

test("an invalid second digest changes nothing", async () => {
  const { reload, administers } = await start("old");
  expect(() => reload(`${linesOf("new")}${KEYS[1]}=operator:old`)).toThrow(/sha256/u);
  expect(() => reload(`${KEYS[1]}=${operatorDigest("new")}`)).toThrow(/no value without/u);
  expect([await administers("old"), await administers("new")]).toEqual([true, false]);
});
