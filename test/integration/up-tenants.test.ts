/** `ensemble up` with `spec.tenancy`: the passwords in its directory, and edits while it runs. */
import { readFileSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { connect, type EnsembleClient, type ZkError } from "../../src/index.ts";
import { ANY_PORTS, CommandRun, type ShownMember } from "./support/command-run.ts";
import { Edited, addressesOf } from "./support/edited.ts";
import { statusOf } from "./support/status-of.ts";

const SHOP = { namespace: "shop", name: "orders", path: "/shop" };
const BANK = { namespace: "bank", name: "ledger", path: "/bank" };
const RESTART = /is stopping|started, pid|exited unexpectedly/u;

const specOf = (replicas: number, ...tenants: object[]) => ({ replicas, tenancy: { tenants } });
const fileOf = ({ folder }: Edited, name: string) => join(folder, "here/tenants", name);
const loginOf = (edited: Edited, user: string) =>
  `${user}:${readFileSync(fileOf(edited, `${user}.password`), "utf8").trim()}`;

/** Waits until each member gives this result, or this error code, to a new session. */
async function expectOnAll(
  members: readonly ShownMember[],
  login: string | null,
  work: (client: EnsembleClient) => Promise<unknown>,
  result: unknown,
): Promise<void> {
  const auth = login === null ? [] : [{ scheme: "digest", auth: login }];
  for (const member of members) {
    const attempt = async () => {
      await using client = await connect(addressesOf([member]), { auth, followMembers: false });
      return await work(client).catch((error: unknown) => (error as ZkError).code);
    };
    await expect.poll(attempt, { interval: 200 }).toBe(result);
  }
}

const read = (path: string) => async (client: EnsembleClient) => (await client.getText(path)).text;

test("adding, limiting, rotating and removing tenants restarts nothing", async () => {
  const edited = new Edited(specOf(3, SHOP));
  const members = await edited.run.members();
  const from = edited.run.output.length;
  const [file, previous] = ["password", "previous"].map((end) =>
    fileOf(edited, `shop.orders.${end}`),
  );
  expect(edited.run.output).toContain(`Tenant shop.orders at /shop: password in ${file}\n`);
  const first = loginOf(edited, "shop.orders");
  await expectOnAll(members, first, read("/shop"), "");
  await using shop = await connect(`${addressesOf(members)}/shop`, {
    sasl: { mechanism: "digest-md5", user: "shop.orders", password: first.split(":")[1] },
  });
  const states: string[] = [];
  shop.onState((state) => states.push(state));
  await shop.create("/a", "kept");

  await edited.say(specOf(3, { ...SHOP, quota: { znodes: 2 } }, BANK), /^Tenant bank\.ledger/mu);
  const bank = loginOf(edited, "bank.ledger");
  await expectOnAll(members, bank, read("/bank"), "");
  for (const other of [bank, null]) await expectOnAll(members, other, read("/shop/a"), "noAuth");
  await expect(shop.create("/b")).rejects.toMatchObject({ code: "quotaExceeded" });

  renameSync(file, previous);
  await edited.run.match(/also accepted until you delete it: .*shop\.orders\.previous$/mu, from);
  const second = loginOf(edited, "shop.orders");
  expect(second).not.toBe(first);
  for (const login of [second, first]) await expectOnAll(members, login, read("/shop/a"), "kept");
  expect(states).toEqual([]);
  rmSync(previous);
  await expectOnAll(members, first, read("/shop/a"), "noAuth");
  await expect.poll(() => states).toContain("disconnected");

  edited.write(specOf(3, BANK));
  await expectOnAll(members, second, read("/shop/a"), "noAuth");
  edited.write(specOf(3, BANK, SHOP));
  await expect.poll(() => loginOf(edited, "shop.orders")).toMatch(/:\w+$/u);
  await expectOnAll(members, loginOf(edited, "shop.orders"), read("/shop/a"), "kept");
  await expectOnAll(members, second, read("/shop/a"), "noAuth");
  expect(edited.run.output.slice(from)).not.toMatch(RESTART);
  for (const login of [first, second, bank])
    expect(edited.run.output).not.toContain(login.split(":")[1]);
});

test("passwords are private and outlive a restart, and a broken one affects no other", async () => {
  const edited = new Edited(specOf(1, SHOP, BANK));
  await edited.run.members();
  const modeOf = (name: string) => statSync(fileOf(edited, name)).mode & 0o777;
  expect(modeOf("")).toBe(0o700);
  expect(readdirSync(fileOf(edited, "")).map(modeOf)).toEqual([0o600, 0o600, 0o600]);
  const [shop, bank] = ["shop.orders", "bank.ledger"].map((user) => loginOf(edited, user));
  edited.run.child.kill("SIGINT");
  expect(await edited.run.exit).toBe(0);

  writeFileSync(fileOf(edited, "bank.ledger.password"), "");
  const again = CommandRun.up(edited.folder, ...ANY_PORTS, "--data-dir", "here");
  const members = await again.members();
  expect(again.output).toMatch(/bank\.ledger\.password: expected one line.*Correct or delete/u);
  await expectOnAll(members, shop, read("/shop"), "");
  for (const login of [bank, "bank.ledger:"])
    await expectOnAll(members, login, read("/bank"), "noAuth");
  writeFileSync(fileOf(edited, "bank.ledger.password"), "my own: \\ é\n");
  await expectOnAll(members, "bank.ledger:my own: \\ é", read("/bank"), "");
});

test("a running ensemble gets tenants, adopts by consent, and refuses invalid grants", async () => {
  const edited = new Edited({ replicas: 1 });
  const members = await edited.run.members();
  await expectOnAll(members, null, (client) => client.create("/shop", "old"), "/shop");
  const refusal = /^e\.yaml:.+: the ensemble is unchanged$/mu;
  for (const [spec, problem] of [
    [specOf(1, SHOP, { ...BANK, path: "/shop/bank" }), "tenants.1.path: expected a path that"],
    [{ ...specOf(1, SHOP), config: { skipACL: "yes" } }, "skipACL: must not be set"],
    [{ ...specOf(1, SHOP), config: { superUser: "shop.orders" } }, "must not name a tenant"],
  ] as const)
    expect(await edited.say(spec, refusal)).toContain(problem);

  await edited.say(specOf(1, SHOP), /^OutOfDate: restarting[^]*^Member 1 is leader$/mu);
  const states = async () => (await statusOf(addressesOf(members))).tenants.map((one) => one.state);
  await expect.poll(states).toEqual(["PathTaken"]);
  await expectOnAll(members, null, read("/shop"), "old");
  edited.write(specOf(1, { ...SHOP, adopt: true }));
  await expectOnAll(members, null, read("/shop"), "noAuth");
  await expectOnAll(members, loginOf(edited, "shop.orders"), read("/shop"), "old");
});

test("only the superuser's file shows and ends a tenant's session", async () => {
  const edited = new Edited(specOf(1, SHOP));
  const members = await edited.run.members();
  const login = loginOf(edited, "shop.orders");
  await expectOnAll(members, login, read("/shop"), "");
  const servers = addressesOf(members);
  await using shop = await connect(servers, { auth: [{ scheme: "digest", auth: login }] });
  await shop.create("/shop/secret", "", { mode: "ephemeral" });
  const session = `0x${BigInt.asUintN(64, shop.sessionId).toString(16)}`;
  const file = join(edited.folder, "here/superuser.auth");
  expect(statSync(file).mode & 0o777).toBe(0o600);
  const run = async (...words: string[]) => {
    const command = new CommandRun(edited.folder, ...words, "-s", servers, "-t", "60s");
    return [await command.exit, command.output] as const;
  };
  const [exitCode, listed] = await run("sessions");
  expect([exitCode, listed.includes(session)]).toEqual([1, false]);
  expect(await run("end-session", session)).toEqual([6, expect.stringContaining("superuser.auth")]);
  const load = setInterval(() => void shop.exists("/shop/secret").catch(() => undefined), 20);
  onTestFinished(() => clearInterval(load));
  expect((await run("top", "--once"))[1]).toMatch(/^(?!.*secret).*closed subtrees/su);
  expect((await run("top", "--once", "--auth-file", file))[1]).toContain("/shop/secret");
  clearInterval(load);
  expect(await run("sessions", "--auth-file", file)).toEqual([0, expect.stringContaining(session)]);
  expect(await run("end-session", session, "--auth-file", file)).toEqual([
    0,
    expect.stringContaining("/shop/secret"),
  ]);
});
