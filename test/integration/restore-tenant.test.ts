/** `ensemble backup restore-tenant` on a real server, with a real archiver. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { registerBackup } from "../../src/cli/index.ts";
import { EnsembleClient, connect, digestAcl } from "../../src/client/index.ts";
import { parseTenantRefusal } from "../../src/operator/backup/tenant/pod-result.ts";
import { isTenantPause, parseTenantResult } from "../../src/operator/backup/tenant/pod-result.ts";
import { Lock } from "../../src/recipes/index.ts";
import { Perms, formatHex } from "../../src/wire/index.ts";
import { linesOf, runCommands } from "../cli/support/run-commands.ts";
import { eventually } from "../support/eventually.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { startInProcess } from "./support/in-process-server.ts";

const SUPER = { ENSEMBLE_AUTH: "digest:super:secret" };
const linesFor = (name: string, path = `/${name}`, password = "secret") =>
  `${name}.path=${path}\n${name}.password=${password}\n`;
const SHOP = linesFor("shop");
const BANK = linesFor("bank");

async function open(tenants = SHOP + BANK, ...archiverFlags: string[]) {
  const folder = temporaryFolder();
  const [file = "", archive = "", report = ""] = ["tenants", "hidden-store", "report"].map((name) =>
    join(folder, name),
  );
  writeFileSync(file, tenants, { mode: 0o600 });
  const { server } = await startInProcess(`admin.enableServer=false
ensemble.tenants.file=${file}
DigestAuthenticationProvider.superDigest=${digestAcl("super", "secret").id.id}`);
  const address = `127.0.0.1:${server.clientPort}`;
  const login = async (user: string, password = "secret") => {
    const auth = [{ scheme: "digest", auth: `${user}:${password}` }];
    const client = await connect(address, { auth, followMembers: false, renewSession: false });
    onTestFinished(() => client.close());
    return client;
  };
  const admin = await login("super");
  const rulesVersion = async () => (await admin.exists("/zookeeper/tenants"))?.version ?? 0;
  const whenExists = (path: string) =>
    eventually(`${path} exists`, async () => (await admin.exists(path)) !== null);
  await whenExists("/shop");
  let stop = (): void => undefined;
  const archiving = runCommands(
    [registerBackup],
    ["backup", "archive", archive, "-s", address, ...archiverFlags],
    { env: SUPER, onStopSignal: (listener) => void (stop = listener) },
  );
  onTestFinished(async () => {
    stop();
    await archiving;
  });
  const backup = (...words: string[]) => runCommands([registerBackup], ["backup", ...words]);
  await eventually("a base is stored", async () => !(await backup("list", archive)).error);
  const run = (flags: string[], env = SUPER) => {
    const words = ["backup", "restore-tenant", archive, "shop", "-s", address, ...flags];
    return runCommands([registerBackup], words, { env });
  };
  return {
    ...{ admin, login, whenExists, run, report },
    /** Returns the present zxid, once the archive has it. */
    mark: async (): Promise<string> => {
      const { mzxid } = await admin.setData("/", null);
      const zxid = formatHex(mzxid);
      const isStored = async () => (await backup("list", archive)).lines.join().includes(zxid);
      await eventually(`the archive has ${zxid}`, isStored);
      return zxid;
    },
    restore: (zxid: string, ...flags: string[]) => run(["--zxid", zxid, "--yes", ...flags]),
    preview: async (zxid: string, ...flags: string[]): Promise<string> => {
      await run(["--zxid", zxid, "--dry-run", "--report", report, ...flags]);
      return readFileSync(report, "utf8");
    },
    setTenants: async (text: string): Promise<void> => {
      const before = await rulesVersion();
      writeFileSync(file, text);
      server.reload();
      await eventually("the rules have changed", async () => (await rulesVersion()) > before);
    },
    dump: async (path = "/shop"): Promise<Record<string, string>> => {
      const { children } = await admin.getChildren(path);
      const read = async (name: string) => [name, (await admin.getText(`${path}/${name}`)).text];
      return Object.fromEntries(await Promise.all(children.map(read))) as Record<string, string>;
    },
  };
}

async function fill(client: EnsembleClient, prefix: string, count: number): Promise<void> {
  const paths = Array.from({ length: count }, (_, at) => prefix + String(at));
  await client.multi(paths.map((path) => ({ type: "create", path, data: "x" })));
}

/** Runs `act` before each transaction in which the restore writes. */
function beforeWrites(act: (count: number) => Promise<unknown>): void {
  const original = Reflect.get(EnsembleClient.prototype, "multi");
  let count = 0;
  const spy = vi.spyOn(EnsembleClient.prototype, "multi");
  spy.mockImplementation(async function (this: EnsembleClient, ops) {
    if (ops.length > 1 && ops[0]?.path === "/zookeeper/tenants") await act((count += 1));
    return original.call(this, ops);
  });
  onTestFinished(() => spy.mockRestore());
}

test("a bad release is undone at a full quota, and sessions keep what they hold", async () => {
  const { login, mark, restore, run, dump } = await open(`${SHOP}shop.znodes=10\n${BANK}`);
  const [shop, bank] = [await login("shop"), await login("bank")];
  await shop.create("/shop/config", "good");
  await shop.create("/shop/queue");
  const put = () => shop.create("/shop/queue/", "", { mode: "persistentSequential" });
  await put();
  await shop.create("/shop/gone", "", { mode: "ephemeral" });
  const zxid = await mark();
  const last = await put();
  for (const path of ["/shop/queue/0000000000", last, "/shop/queue", "/shop/gone"])
    await shop.delete(path);
  await shop.setData("/shop/config", "bad");
  const holds = [await new Lock(shop, "/shop/lock").acquire()];
  await fill(shop, "/shop/junk", 6);
  await expect(shop.create("/shop/more")).rejects.toMatchObject({ code: "quotaExceeded" });
  await bank.create("/bank/balance", "newer");
  holds.push(await new Lock(bank, "/bank/lock").acquire());
  await mark();

  const before = await dump();
  const { lines } = await run(["--zxid", zxid, "--dry-run"]);
  expect(lines).toContain("change the data of /shop/config");
  expect(lines.at(-1)).toContain("2 created, 1 changed, 6 deleted, 1 unchanged; 2 kept");
  expect((await run(["--zxid", zxid])).error).toMatchObject({ exitCode: 2 });
  expect(await dump()).toEqual(before);

  expect((await restore(zxid)).error).toBeUndefined();
  expect(await dump()).toEqual({ config: "good", queue: "", lock: "" });
  expect(await put()).toBe("/shop/queue/0000000002");
  expect(await dump("/bank")).toEqual({ balance: "newer", lock: "" });
  expect(holds.map((hold) => hold.isHeld)).toEqual([true, true]);
  await expect(bank.getData("/shop/queue")).rejects.toMatchObject({ code: "noAuth" });
});

test("a live session's znode in the way is refused before any change", async () => {
  const { login, mark, restore, dump } = await open();
  const shop = await login("shop");
  await shop.create("/shop/leader", "old");
  const zxid = await mark();
  await shop.delete("/shop/leader");
  await shop.create("/shop/leader", "live", { mode: "ephemeral" });
  await shop.create("/shop/extra");
  expect(String((await restore(zxid)).error)).toContain("an ephemeral znode exists");
  expect(await dump()).toEqual({ leader: "live", extra: "" });
});

test("a finished restore that is run again keeps what the team has written since", async () => {
  const { admin, login, mark, restore, dump } = await open();
  const shop = await login("shop");
  await shop.create("/shop/config", "good");
  const zxid = await mark();
  for (const id of ["first", "second"]) {
    await shop.setData("/shop/config", "bad");
    expect((await restore(zxid, "--once", id)).error).toBeUndefined();
    expect(await dump()).toEqual({ config: "good" });
    await shop.setData("/shop/config", "newer");
    const { lines } = await restore(zxid, "--once", id);
    expect(lines).toEqual(["This restore of shop has already finished"]);
    expect(await dump()).toEqual({ config: "newer" });
  }
  const { text } = await admin.getText("/zookeeper/tenants/restored-shop");
  expect(text).toBe('{"format":1,"id":"second"}');
  const reading = shop.getData("/zookeeper/tenants/restored-shop");
  await expect(reading).rejects.toMatchObject({ code: "noAuth" });
});

test("an interim ACL does not show the superuser's hash to an Open tenant", async () => {
  const { login, mark, restore, dump } = await open(`${SHOP}shop.acl=Open`);
  const shop = await login("shop");
  const own = { perms: Perms.all, id: { scheme: "sasl", id: "shop" } };
  const sharedWith = (user: string) => [own, digestAcl(user, "secret")];
  await shop.create("/shop/config", "good", { acl: sharedWith("one") });
  const zxid = await mark();
  await shop.setData("/shop/config", "bad");
  await shop.setAcl("/shop/config", sharedWith("other"));
  const seen: unknown[] = [];
  beforeWrites(async () => seen.push((await shop.getAcl("/shop/config")).acl));
  expect((await restore(zxid)).error).toBeUndefined();
  expect(seen).toHaveLength(1);
  expect(JSON.stringify(seen)).not.toMatch(/super|other/u);
  expect((await shop.getAcl("/shop/config")).acl).toEqual(sharedWith("one"));
  expect(await dump()).toEqual({ config: "good" });
});

describe("during the restore", () => {
  async function openDamaged() {
    const rig = await open();
    const shop = await rig.login("shop");
    await shop.create("/shop/hot", "good");
    await shop.create("/shop/lost", "good");
    const zxid = await rig.mark();
    await shop.setData("/shop/hot", "bad");
    await shop.delete("/shop/lost");
    await fill(shop, "/shop/junk", 1200);
    return { ...rig, shop, zxid };
  }
  const GOOD = { hot: "good", lost: "good" };

  test("the team's own writes are overwritten", async () => {
    const { shop, zxid, restore, dump } = await openDamaged();
    beforeWrites(async (count) => {
      if (count > 1) return;
      await shop.setData("/shop/hot", "worse");
      await shop.create("/shop/lost", "worse");
      await shop.delete("/shop/junk7");
      await shop.create("/shop/junk8/child");
    });
    expect((await restore(zxid)).error).toBeUndefined();
    expect(await dump()).toEqual(GOOD);
  });

  test("a client that always gets in the way is reported, and the rest is restored", async () => {
    const { shop, zxid, restore, dump } = await openDamaged();
    beforeWrites((count) => shop.create(`/shop/junk8/${count}`));
    expect(String((await restore(zxid)).error)).toContain("'/shop/junk8': clients keep changing");
    expect(await dump()).toEqual({ ...GOOD, junk8: "x" });
  });

  test("a crash is resumed, and a neighbour's change of the rules is no obstacle", async () => {
    const { zxid, restore, dump, setTenants } = await openDamaged();
    beforeWrites(async (count) => {
      if (count === 2) throw new Error("crashed");
      if (count === 3) await setTenants(SHOP);
    });
    expect(String((await restore(zxid)).error)).toContain("crashed");
    expect(Object.keys(await dump())).toHaveLength(701);
    expect((await restore(zxid)).error).toBeUndefined();
    expect(await dump()).toEqual(GOOD);
  });

  test("a run whose time is over has advanced, and does not count as finished", async () => {
    const { zxid, restore, dump, report } = await openDamaged();
    const run = () => restore(zxid, "--once", "id", "--write-for", "0s", "--report", report);
    for (const left of [701, 201]) {
      expect((await run()).error).toMatchObject({ name: "TenantError" });
      expect(isTenantPause(readFileSync(report, "utf8"))).toBe(true);
      expect(Object.keys(await dump())).toHaveLength(left);
    }
    expect((await run()).error).toBeUndefined();
    expect(await dump()).toEqual(GOOD);
  });

  test.each([
    ["revoked", BANK],
    ["given another path", linesFor("shop", "/elsewhere")],
    ["claimed again", linesFor("shop", "/shop", "another")],
  ])("no write follows once the tenant is %s", async (_, tenants) => {
    const { zxid, restore, dump, setTenants } = await openDamaged();
    beforeWrites(async (count) => count === 2 && setTenants(tenants));
    expect((await restore(zxid)).error).toMatchObject({ name: "TenantError" });
    expect(Object.keys(await dump())).toHaveLength(701);
  });
});

describe("an earlier owner's data", () => {
  const NOT_OWNED = /^\{"refusal":"Tenant shop was not the only owner of \/shop at [^"]*"\}$/u;
  const EARLIER = linesFor("bank", "/shop");
  const ADOPTS = `${SHOP}shop.adopt=true\n`;

  async function whenEntry(admin: EnsembleClient): Promise<void> {
    const has = async () => (await admin.getAcl("/shop")).acl.some(({ id }) => id.id === "shop");
    await eventually("the shop has its root", has);
  }

  test("stays closed after an adoption, and the tenant's own time does not", async () => {
    const { admin, mark, preview, setTenants } = await open(EARLIER);
    await admin.create("/shop/secret");
    const early = await mark();
    await admin.delete("/shop/secret");
    await setTenants(ADOPTS);
    await whenEntry(admin);
    expect(await preview(early)).toMatch(NOT_OWNED);
    expect(parseTenantResult(await preview(await mark()))?.nodeCount).toBe(1);
  });

  test("stays closed if no tenant owned the path", async () => {
    const { admin, mark, preview, setTenants } = await open(linesFor("bank", "/shop/bank"));
    await setTenants(BANK);
    await admin.delete("/shop/bank");
    await setTenants(`${BANK}bank.znodes=5`);
    const early = await mark();
    await setTenants(ADOPTS);
    await whenEntry(admin);
    expect(await preview(early)).toMatch(NOT_OWNED);
  });

  test("stays closed inside a subtree that was adopted as Open", async () => {
    const { admin, mark, preview, setTenants } = await open(EARLIER);
    await admin.create("/shop/secret");
    await setTenants(`${ADOPTS}shop.acl=Open`);
    await whenEntry(admin);
    const early = await mark();
    await admin.delete("/shop/secret");
    expect(await preview(early)).toMatch(NOT_OWNED);
  });

  test("stays closed while it was a move's incomplete copy", async () => {
    const { admin, mark, preview, setTenants } = await open(`${SHOP}shop.copy=/shop`);
    await admin.create("/shop/part");
    const early = await mark();
    await setTenants(`${SHOP}shop.adoptCopy=true`);
    expect(await preview(early)).toMatch(NOT_OWNED);
    expect(await preview(await mark())).not.toMatch(NOT_OWNED);
  });

  test("stays closed if its owner had shared the root", async () => {
    const { admin, mark, preview, setTenants } = await open(`${EARLIER}bank.acl=Open`);
    await admin.setAcl("/shop", [{ perms: Perms.all, id: { scheme: "sasl", id: "shop" } }]);
    const early = await mark();
    await setTenants(`${SHOP}shop.acl=Open`);
    expect(await preview(early)).toMatch(NOT_OWNED);
  });

  test("stays closed to a new team that has got the emptied root", async () => {
    const { admin, mark, preview, run, setTenants } = await open();
    await admin.create("/shop/secret");
    const early = await mark();
    await admin.delete("/shop/secret");
    await setTenants(BANK);
    await setTenants(linesFor("shop", "/shop", "new-team"));
    const time = new Date().toISOString();
    const since = ["--owned-since", time];
    expect(await preview(early, ...since)).toMatch(/^\{"refusal":"The recovery window [^"]*"\}$/u);
    await eventually("the clock has advanced", () => Date.now() > Date.parse(time));
    expect(parseTenantResult(await preview(await mark(), ...since))?.nodeCount).toBe(1);
    expect((await run(["--time", time, "--dry-run", ...since])).error).toBeUndefined();
  });

  test("the copy that a move has left is refused after the return, by time and zxid", async () => {
    const { admin, mark, run, report, setTenants, dump } = await open();
    await admin.create("/shop/config", "left behind");
    await setTenants(BANK);
    const [zxid, time] = [await mark(), new Date().toISOString()];
    await eventually("the clock has advanced", () => Date.now() > Date.parse(time));
    await setTenants(SHOP + BANK);
    await admin.setData("/shop/config", "brought back");
    const since = new Date().toISOString();
    await mark();
    const refusal = `recovery window of tenant shop begins at ${since}, when a move`;
    for (const target of [`--time=${time}`, `--zxid=${zxid}`]) {
      // The archive alone does not show that the tenant was away.
      expect((await run([target, "--dry-run"])).error).toBeUndefined();
      const { error } = await run([target, "--yes", "--owned-since", since, "--report", report]);
      expect(String(error)).toContain(refusal);
      expect(parseTenantRefusal(readFileSync(report, "utf8"))?.refusal).toContain(refusal);
    }
    expect(await dump()).toEqual({ config: "brought back" });
  });

  test("stays closed to a new team of the same name, but not to the same login", async () => {
    const { admin, mark, preview, setTenants, whenExists } = await open();
    const early = await mark();
    await setTenants(linesFor("shop", "/shop", "rotated"));
    expect(parseTenantResult(await preview(early))).toBeDefined();
    await setTenants(BANK);
    await admin.delete("/shop");
    await setTenants(linesFor("shop", "/shop", "new-team"));
    await whenExists("/shop");
    expect(await preview(early)).toMatch(NOT_OWNED);
    await setTenants(SHOP);
    expect(parseTenantResult(await preview(early))).toBeDefined();
  });
});

test("an unknown tenant is answered with some names, but not in a team's report", async () => {
  const others = Array.from({ length: 12 }, (_, at) => linesFor(`team${at + 10}`));
  const { run, report } = await open(linesFor("shop.orders", "/shop") + others.join(""));
  const { error } = await run(["--dry-run", "--report", report]);
  expect(String(error)).toMatch(/no tenant shop\. They have shop\.orders, .*team18 and 3 more$/u);
  expect(existsSync(report)).toBe(false);
});

test("a report is bounded, and tells the team nothing of the store or a neighbour", async () => {
  const key = join(temporaryFolder(), "key");
  const [recipient = ""] = await linesOf([registerBackup], ["backup", "keygen", key]);
  const { admin, mark, preview, run } = await open(SHOP + BANK, "--recipient", recipient);
  const long = `/shop/${"語".repeat(400)}`;
  await fill(admin, `${long}-lost`, 6);
  await fill(admin, `${long}-changed`, 6);
  await admin.create("/bank/lost");
  const zxid = await mark();
  for (let at = 0; at < 6; at++) await admin.delete(`${long}-lost${at}`);
  for (let at = 0; at < 6; at++) await admin.setData(`${long}-changed${at}`, "y");
  await fill(admin, long, 100);
  await admin.delete("/bank/lost");

  const text = await preview(zxid, "--identity", key);
  expect(Buffer.byteLength(text)).toBeLessThanOrEqual(4096);
  expect(text).not.toMatch(/bank|hidden-store/u);
  expect(parseTenantResult(text)?.changes).toMatchObject({ created: 6, changed: 6, deleted: 100 });

  const locked = parseTenantRefusal(await preview(zxid));
  expect(locked?.refusal).toMatch(/^The archive cannot be opened .* ask the owner/u);
  expect(locked?.forOwner).toContain("--identity");
  const early = await preview("0x1", "--identity", key);
  expect(early).toMatch(/^\{"refusal":"The archive does not have this [^"]*"\}$/u);

  const flags = ["--zxid", zxid, "--yes", "--identity", key];
  const asTenant = await run(flags, { ENSEMBLE_AUTH: "digest:shop:secret" });
  expect(String(asTenant.error)).toContain("log in as a superuser");
  expect(String((await run([...flags, "--path", "/bank"])).error)).toContain("has the path /shop");
});
